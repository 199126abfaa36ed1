/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TABLES_PLAN_H
#define TABLES_PLAN_H

/* A plan says what one table shall be, whichever kind of file described it. Plans and items are
 * checked by the code that a Region runs on CreateTable and PutItem. A mistake is therefore found
 * before any table is made, and is told in DynamoDB's words. */

#include "conflict/base/arena.h"
#include "region/api/json/json.h"
#include "region/iam/account.h"
#include "region/table/table.h"

enum {
    TABLE_PLANS_MAX = 2500, /* AWS's quota of tables in one Region */
    PLAN_NOTES_MAX = 500,   /* of one load; a last note counts the rest */
};

#define PLAN_SETTINGS_MODE "GlobalTableSettingsReplicationMode"

struct replica_policies { /* JSON; NULL: none */
    const char *of_table, *of_stream;
};

/* What replicas do not share. */
struct replica_plan {
    uint16_t region;
    struct replica_policies policies;
    bool described;         /* a document has given this Region's settings */
    const char *kms_key;    /* of all replicas, or of none */
    json_t *tags;           /* as in TagResource; may be empty */
    json_t *settings;       /* members of UpdateTable that DescribeTable shows in the same form */
    uint32_t recovery_days; /* of point-in-time recovery; 0: it is off */
    json_t *insights;       /* requests of UpdateContributorInsights; may be NULL */
    json_t *overrides;      /* members of its Create action */
    /* Requests of Application Auto Scaling; plan_scaling_operation names each. Only the first
     * replica's for writes are sent. */
    json_t *write_scaling, *read_scaling;
};

/* What a target of auto scaling is for. */
struct plan_dimension {
    const char *index; /* NULL: the table */
    bool writes;
};

struct table_plan {
    const char *name;
    const char *logical_id;               /* in a template; else NULL */
    const char *origin;                   /* "file:line" */
    const char *stack_region;             /* plans->stack_region when it was read */
    json_t *create;                       /* the CreateTable request, without tags */
    struct replica_plan replicas[VV_MAX]; /* the table is made and filled in the first */
    uint32_t replica_count;
    /* From GlobalTableSourceArn. With a Region, the plan is one further replica of that table, and
     * has neither a schema nor items. */
    struct arn_scope source;
    bool strong;
    uint16_t witness;         /* REGION_ID_NONE: it has none */
    const char *expiry;       /* the attribute of Time to Live; NULL: it is off */
    json_t *items;            /* texts in DynamoDB JSON, from the file of tables; they come first */
    json_t *item_paths;       /* files and folders; sources.c replaces the folders by their files */
    const json_t *item_texts; /* plans->texts */
    struct table shape;       /* set by plan_check: the schema that items must fit */
    struct table_plan *next;
};

enum { RESOURCE_PLANS_MAX = 2000 };
/* In a text of a resource, it stands on both sides of a name such as "Orders.StreamArn". */
#define PLAN_REFERENCE "\037"
/* The type of the resource that stands for a KinesisStreamSpecification. */
#define PLAN_DESTINATION "Tidemark::KinesisDestination"
#define PLAN_MAPPING "AWS::Lambda::EventSourceMapping"
#define PLAN_LEFT_OUT_MAPPING "Tidemark::LeftOutMapping"
enum { PLAN_MAPPINGS_MAX = 100 }; /* that a Region keeps */

/* A template's resource of another service, or a table that such a resource may refer to. */
struct resource_plan {
    const char *logical_id, *file;
    const char *title; /* in notes; see plans->stack_region */
    uint32_t line;
    uint16_t region;
    bool is_table;
    bool ended;          /* the load has made it, or has left it out */
    json_t *request;     /* of CALLER_RESOURCE, or of DescribeTable */
    json_t *values;      /* of the names that are known so far; one template shares them */
    const char *awaited; /* a name that had no value at the last try; or NULL */
};

/* Whether a mapping's EventSourceArn surely means no table. A mistaken one may. */
static inline bool plan_is_other_source(const char *source)
{
    return strncmp(source, "arn:", 4) == 0 && strstr(source, ":dynamodb:") == NULL &&
           strstr(source, ":table/") == NULL;
}

/* The request that tells Lambda of a mapping that is left out, because its counts then lack
 * changes. `properties` has what is known of the mapping, or is NULL. NULL: its source is no table.
 */
json_t *plan_left_out_mapping(const char *logical_id, const json_t *properties);

/* The resources of chaos/template/route53.h. */
struct plan_routes {
    uint64_t regions;     /* of the service, as bits by ID; 0: the resources are not kept */
    const json_t *places; /* the service's key of that name; may be NULL */
    struct route53_resource *first, *last;
    uint32_t count, steps, stack_count;
    bool lacks_some; /* a limit has left them out */
};

/* The Lambda functions of chaos/template/functions.h. */
struct plan_functions {
    /* As bits by ID. A template that names no Region has its functions and triggers in each of
     * these. 0: only in the plans' own Region. */
    uint64_t regions;
    uint64_t replicated; /* where a table of one Region is about to get replicas */
    json_t *stacks;      /* NULL: the functions are not kept */
    bool with_routes;
    const char *stale_build,
        *staleness; /* a build that is older than its sources, and a clause on that; or NULL */
    uint32_t steps;
};

/* The resources of chaos/template/emulated.h. */
struct plan_emulated {
    bool are_any;
    const json_t *made; /* may be NULL */
    json_t *resources;  /* NULL: they are not kept */
    bool awaits;        /* an awaited value has been evaluated since this was cleared */
};

/* The values that stacks pass to each other (chaos/template/exports.h), by NAME and by REGION:NAME.
 */
struct plan_exports {
    const json_t *earlier; /* those that an earlier reading has found; may be NULL */
    json_t *found;         /* NULL: they are not kept */
    bool are_imported;
};

/* A drill loads its items once, and each of its runs finishes that load on a copy of the stores. */
enum plans_part { PLANS_WHOLE, PLANS_UP_TO_ITEMS, PLANS_AFTER_ITEMS };

struct table_plans {
    struct arena arena; /* owns the plans and all that they point to */
    struct table_plan *first, *last;
    uint32_t count;
    struct resource_plan *resources;
    uint32_t resource_count, resource_cap, resource_steps;
    struct plan_routes routes;
    struct plan_functions functions;
    struct plan_emulated emulated;
    struct plan_exports exports;
    uint16_t region;             /* of a table whose file names none */
    struct accounts accounts;    /* of the cluster */
    const char *named_account;   /* the first that a stack of the CDK has; may be NULL */
    json_t *parameters;          /* values for templates, by name */
    json_t *used_parameters;     /* those of the names that a template knows */
    const char *false_condition; /* a line on a table that its Condition left out without a note */
    uint64_t stack_regions;      /* those that a template was read for, as bits by ID */
    /* The tables are for a run that throttles. Units that a template leaves out are then AWS's
     * maximum, so that no result depends on a number that we made up. */
    bool throttles;
    enum plans_part part; /* that a load carries out */
    /* While a template is read for one of several Regions: that Region. Notes then name it. */
    const char *stack_region;
    struct buf notes; /* lines for the user: what was left out or changed */
    size_t note_count, kept_notes_len;
    struct plan_note *note_parts; /* of each kept note */
    /* The text of each file by its name, if the files came in a request. NULL: they are on disk. */
    const json_t *texts;
    json_t *piped;  /* as in struct table_sources */
    json_t *inputs; /* the paths of tables and items, and of the files that these include */
    /* For what a file refers to. NULL: there are no other files, or no environment variables. */
    bool (*read_text)(const char *path, struct buf *to, struct buf *error);
    char *(*get_variable)(const char *name);
};

/* `accounts` is NULL if all Regions have the default. */
void plans_init(struct table_plans *plans, uint16_t region, const struct accounts *accounts);
void plans_deinit(struct table_plans *plans);
static inline bool plans_are_empty(const struct table_plans *plans)
{
    return plans->count == 0 && plans->resource_count == 0;
}
static inline struct account_text plans_account(const struct table_plans *plans, uint16_t region)
{
    return account_text(plans->accounts.of_region[region]);
}
/* Whether the text is an ARN with another account than its Region has, or else than `region`. */
bool plans_is_foreign_arn(const struct table_plans *plans, uint16_t region, const char *text);
/* Returns `json`, which now ends with the plans. */
json_t *plans_own(struct table_plans *plans, json_t *json);
void plans_note(struct table_plans *plans, const struct table_plan *plan, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The same about something that has no plan. */
void plans_note_at(struct table_plans *plans, const char *file, uint32_t line, const char *name,
                   const char *text);
/* Returns the notes for a terminal: many with the same text become one line with a count. */
struct bytes plans_summarize_notes(struct table_plans *plans);

/* A plan without Regions, which is not among the plans yet. */
struct table_plan *plan_new(struct table_plans *plans);
struct replica_plan *plan_find_replica(struct table_plan *plan, uint16_t region);
/* NULL: the table has VV_MAX replicas already. */
struct replica_plan *plan_add_replica(struct table_plans *plans, struct table_plan *plan,
                                      uint16_t region);
/* The Regions of the replicas, with the bit 1 << id for each. */
uint64_t plan_regions(const struct table_plan *plan);

static inline bool plan_joins(const struct table_plan *plan)
{
    return plan->source.region != REGION_ID_NONE;
}

const char *plan_scaling_operation(const json_t *request);

/* Each returns NULL, or the reason for a refusal, which lives as long as the plans. */
const char *plan_check(struct table_plans *plans, struct table_plan *plan);
const char *plan_check_policy(struct table_plans *plans, uint16_t region, const char *policy);
/* The description of another replica of a known table only adds that replica's settings. */
const char *plans_add(struct table_plans *plans, struct table_plan *plan);

struct plan_item {
    struct bytes encoded; /* region/item/item.h */
    struct bytes key;     /* equal for items that replace each other */
};
/* Checks an item in DynamoDB JSON. Returns NULL, or the reason. Results live in the arena. */
const char *plan_read_item(const struct table_plan *plan, struct bytes text, struct arena *arena,
                           struct plan_item *ret);

#endif
