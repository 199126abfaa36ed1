/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_AWS_H
#define AWS_AWS_H

/* What the AWS services around a table share. Each is a row, `struct aws_service`, and runs in the
 * harness as a client of its Region. The base reads, authorizes and answers its calls at the front
 * door, saves its resources, and stops its work when the Region stops. */

#include "chaos/base/text/json_get.h"
#include "chaos/cluster/cluster.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

enum {
    AWS_SERVICES_MAX = 12,
    AWS_BODY_BYTES_MAX = 256 * 1024, /* of a request, unless the row gives another limit */
    AWS_TAGS_MAX = 50,               /* of a resource */
    AWS_UUID_SIZE = 37
};

struct aws_service;
struct door;
struct door_answered;
struct op_caller;

/* The services' side of one Region with data. It never moves, and outlives resets. */
struct aws_region {
    struct cluster *cluster;
    struct door *door;
    struct region_process *process;
    const char *name;
    struct arn_scope scope;
    struct account_text account;
    bool started; /* between AWS_STARTED and AWS_STOPPED */
    bool paused;
    /* The rest is the base's. */
    json_t *saved;
    bool dirty;
    void *states[AWS_SERVICES_MAX];
    struct list calls, asks, timers;
};

/* NULL for a witness. */
struct aws_region *aws_region_of(const struct region_process *process);
/* A place for what the service keeps in memory. It is NULL at first. */
void **aws_state(struct aws_region *region, const struct aws_service *service);
/* The Region's clock. */
uint64_t aws_now_ms(const struct aws_region *region);
/* "arn:PARTITION:SERVICE:REGION:ACCOUNT:" and the rest. */
json_t *aws_arn(const struct aws_region *region, const char *service, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void aws_uuid(char ret[AWS_UUID_SIZE]);
/* NULL without --auth. */
const struct users *aws_users(const struct cluster *cluster);

/* ---- Calls ---- */

struct aws_call {
    struct aws_region *region;
    const struct aws_service *service;
    const struct aws_operation *operation; /* NULL: the request names none that is served */
    json_t *body;                          /* an object; the handler may change and keep it */
    const char *logical_id;                /* of a template's resource; else NULL */
    uint64_t
        place; /* of a template's mapping: the same in each load of its file for the same tables */
    struct exchange *exchange;
    const struct op_caller *caller; /* NULL without --auth, and for the cluster's own calls */
    const char *error;              /* the type of the first refusal; NULL: none */
    struct buf message;
    json_t *details; /* further members of the error, which the base releases */
    int status;      /* a handler may set it; 0: 200, or 400 after a refusal */
    char id[AWS_UUID_SIZE];
};

/* Returns the answer, or the result of aws_refuse or aws_later. */
typedef json_t *aws_handler(struct aws_call *call);

/* Returns NULL. `type` is static; NULL: the row's `invalid`. Only the first refusal counts. */
void *aws_refuse(struct aws_call *call, const char *type, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The call lives until aws_finish, or until its Region stops. */
json_t *aws_later(struct aws_call *call);
/* Not from within the handler. Takes `answer`, which is NULL after aws_refuse. */
void aws_finish(struct aws_call *call, json_t *answer);

/* For a call that needs more than its row's action. False: it is refused. */
[[nodiscard]] bool aws_allow(struct aws_call *call, const char *action, const char *arn);

/* Checks an object against a list such as "Name! Size# Ratio. Enabled? Tags[ Config{! Other*".
 * A bare name is a text; then come an integer, a number, a flag, a list, an object and any value.
 * `!` marks a required member. Any other member is refused by name, and nulls are removed. Forms
 * and templates have only texts, which are converted in place. False: the call is refused. */
[[nodiscard]] bool aws_check(struct aws_call *call, json_t *object, const char *members);
/* Whether an integer member is absent or within the bounds. If not, the call is refused. */
[[nodiscard]] bool aws_check_range(struct aws_call *call, const json_t *object, const char *name,
                                   json_int_t low, json_int_t high);
/* Likewise for a text, which must be one of the words, as in "LATEST TRIM_HORIZON". */
[[nodiscard]] bool aws_check_word(struct aws_call *call, const json_t *object, const char *name,
                                  const char *words);

/* ---- The row ---- */

struct aws_operation {
    const char *name;    /* or a template's type, such as "AWS::KMS::Key" */
    const char *members; /* for aws_check; NULL: the handler checks them */
    aws_handler *run;
    const char *action; /* for IAM; NULL: "SIGNING_NAME:NAME"; "": it needs none */
    /* Of AWS_REST: "GET /2015-03-31/event-source-mappings/{UUID}". The last part of the path and
     * the query's parameters become members of the body. */
    const char *route;
    bool changes_nothing; /* of the saved resources. For Get, List, Describe and Lookup it is
                             implied. */
};

enum aws_protocol {
    AWS_JSON, /* 1.1 */
    AWS_JSON_1_0,
    AWS_REST,
    AWS_QUERY /* a form; also JSON 1.0 and rpc-v2-cbor, as in region/cloudwatch/wire.h */
};

enum aws_change {
    AWS_LOADED,  /* the saved resources are read: before the first start, and after a reset */
    AWS_STARTED, /* the Region serves, for the first time or again */
    AWS_PAUSED,  /* calls and timers wait */
    AWS_RESUMED,
    AWS_CLOCK_SET,
    AWS_STOPPED, /* its calls, asks and timers have just been ended, without callbacks */
    /* These come only while it is not started. The resources are deleted after the hook. */
    AWS_WIPED,
    AWS_RESET,
    AWS_CLOSED
};

struct aws_span {                    /* of a report */
    uint64_t since_ns;               /* of the monotonic clock */
    bool ended;                      /* the run is over */
    const struct scenario *scenario; /* it says which tables are judged; NULL: all are */
};

/* Each hook may be NULL. Both tables end with a row of zeros. */
struct aws_service {
    const char *signing_name;
    const char *title; /* for messages: "KMS" */
    enum aws_protocol protocol;
    const char *xml_namespace; /* of AWS_QUERY */
    /* An unsigned call is known by a part of its X-Amz-Target, or by its form's Version. */
    const char *target, *version;
    const char *advice;  /* for an operation that the table lacks; NULL: API_SEND_ELSEWHERE */
    const char *invalid; /* the error for a bad member; NULL: ValidationException */
    size_t body_bytes_max;
    /* It answers at once, for any signed Region, and has no resources. A call's `region` is the
     * first one, which may be dead. No service observes it. In a sandbox, a call to a dead
     * Region's host name fails before it comes here. */
    bool global;
    bool shared; /* the Region serves the operations that the table lacks */
    bool (*is_off)(const struct cluster *cluster); /* then the Region serves all of them */
    const struct aws_operation *operations;
    /* The body is a resource's Properties, with references resolved. The answer has "Ref" and the
     * attributes of Fn::GetAtt, and may have a "Note" for every load or a "Change" for this one. A
     * refusal becomes a note, and the resource is left out. Tables are made first.
     * chaos/template/resources.c lists the types that are read. */
    const struct aws_operation *resources;
    /* The ARN that a policy must allow, which the base releases. NULL: "*". */
    json_t *(*resource_of)(const struct aws_call *call);
    /* For AWS_JSON in application/x-amz-cbor-1.1. */
    json_t *(*cbor_read)(struct bytes body);
    void (*cbor_write)(const json_t *tree, struct buf *to);

    /* Before any Region starts, and after AWS_LOADED. False: the cluster does not start. */
    bool (*open)(struct cluster *cluster, struct buf *error);
    /* After AWS_CLOSED, also if `open` has failed or was not called. */
    void (*close)(struct cluster *cluster);
    void (*changed)(struct aws_region *region, enum aws_change change);
    /* Sees each answered call of every service. `answer` is NULL after a refusal. */
    void (*observe)(const struct aws_call *call, const json_t *answer);
    /* Sees each call that a Region has answered through the front door; see aws_observe_items. */
    void (*observe_region)(const struct door_answered *call);
    /* Both append with aws_line: for `tidemark status`, also of a dead Region; and for a report. */
    void (*status)(struct aws_region *region, json_t *lines);
    void (*report)(struct cluster *cluster, struct aws_span span, json_t *lines);
    /* Whether its counts still lack writes from before `at_ns`. A report waits a while for them. */
    bool (*is_behind)(struct aws_region *region, uint64_t at_ns);
};

/* Whether `observe_region` also gets the calls on items and records. At first it does not. */
void aws_observe_items(struct cluster *cluster, bool items);

/* ---- Resources ---- */

struct aws_kind {
    const char *name; /* in the file and in messages: "alarm" */
    uint32_t count_max;
    const char *missing, *full; /* the types of the two errors */
};

/* An object of the resources by name, oldest first; NULL if there has been none. All borrowed. */
json_t *aws_all(const struct aws_region *region, const struct aws_kind *kind);
json_t *aws_find(const struct aws_region *region, const struct aws_kind *kind, const char *name);
/* As aws_find, but refuses the call if there is none. */
json_t *aws_need(struct aws_call *call, const struct aws_kind *kind, const char *name);
/* Adds or replaces, and takes `resource`. False: there are count_max; aws_add also refuses. */
bool aws_put(struct aws_region *region, const struct aws_kind *kind, const char *name,
             json_t *resource);
bool aws_add(struct aws_call *call, const struct aws_kind *kind, const char *name,
             json_t *resource);
void aws_remove(struct aws_region *region, const struct aws_kind *kind, const char *name);
/* To be called after a resource was changed in place. The file is written before the next baseline
 * or answer to a call that may change resources, and otherwise within a second. */
void aws_touch(struct aws_region *region);

/* Tags are kept by ARN. `tags` is a list of objects with the members `key` and `value`, or, if
 * these are NULL, an object. It may be NULL. False: the call is refused, and nothing has changed.
 */
bool aws_tag(struct aws_call *call, const char *arn, const json_t *tags, const char *key,
             const char *value);
/* For a resource that is new or is replaced: drops its tags, and forgets which template has made
 * it. Otherwise as aws_tag with "Key" and "Value". */
bool aws_tag_anew(struct aws_call *call, const char *arn, const json_t *tags);
/* `keys` is a list of texts. NULL removes all, as the deletion of a resource must. */
void aws_untag(struct aws_region *region, const char *arn, const json_t *keys);
json_t *aws_tags(const struct aws_region *region, const char *arn, const char *key,
                 const char *value);

struct aws_paging {
    const char *list, *next;   /* members of the answer */
    const char *limit, *token; /* members of the request */
    uint32_t usual, most;      /* elements of a page */
};
/* The answer with the page of `all` that the call asks for. Takes `all`. NULL: it is refused. */
json_t *aws_page(struct aws_call *call, const struct aws_paging *paging, json_t *all);

/* ---- Work. It can begin only while the Region is started, and ends when the Region stops. ---- */

struct aws_timer { /* all zero: it is not set, and holds nothing */
    struct aws_ticking *ticking;
};
/* Both fire once, from the loop, and replace an earlier setting. The first goes by the Region's
 * clock and follows its jumps; the second goes by the machine's. */
void aws_timer_at(struct aws_region *region, struct aws_timer *timer, uint64_t at_ms,
                  void (*fire)(void *context), void *context);
void aws_timer_after(struct aws_region *region, struct aws_timer *timer, uint64_t delay_ms,
                     void (*fire)(void *context), void *context);
void aws_timer_stop(struct aws_timer *timer);

/* Work that reads a table again and again. Its last read has found nothing to do. */
struct aws_poll {
    struct bytes table; /* empty: all tables that have a Kinesis destination */
    uint64_t read_ns;   /* when that read began */
    uint64_t delay_ms;  /* between two reads of a table that has changed lately */
    void (*read)(void *context);
    /* A read at `at_ns`, which may be before `read_ns`, would have found the same. It must not set
     * or stop a timer. False: the work wants to read at once. */
    bool (*confirm)(void *context, uint64_t at_ns);
    void *context;
};
/* Sets the timer for the next read. While the table is idle, `confirm` comes several times a second
 * in place of reads. A change of the table then ends the wait. */
void aws_timer_poll(struct aws_region *region, struct aws_timer *timer,
                    const struct aws_poll *poll);

struct aws_reply { /* borrowed for the callback */
    json_t *json;  /* NULL: it has failed */
    /* Such as "ResourceNotFoundException". "" without an error's answer, and for an injected error,
     * whose name tells nothing of the table. */
    const char *error;
    const char *message; /* of a failure */
    const struct http_answer *http;
};
typedef void aws_done(void *context, const struct aws_reply *reply);
/* Calls the Region as the cluster, past the journal. `operation` is one of DynamoDB, its streams,
 * auto scaling or CloudWatch, or a path under /tidemark/: a PUT with a body, else a GET. Takes
 * `body`. `done` may be NULL, and never comes from within this call. */
struct aws_ask *aws_ask(struct aws_region *region, const char *operation, json_t *body,
                        aws_done *done, void *context);
/* A call that is not `measured` appears in no metric, and in no fault's hits. For aws_ask, these
 * are the Describe calls. */
struct aws_ask *aws_ask_measured(struct aws_region *region, bool measured, const char *operation,
                                 json_t *body, aws_done *done, void *context);
void aws_ask_cancel(struct aws_ask *ask);

/* ---- Telling. Each text is one or more whole sentences that name their subject and Region. ----
 */

/* For `/v1/events` and the timeline of reports. */
void aws_event(struct aws_region *region, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* A report's summary has all its lines. A run's verdict ends with those that tell of `trouble`. */
void aws_line(json_t *lines, bool trouble, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
