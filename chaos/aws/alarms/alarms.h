/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_ALARMS_ALARMS_H
#define AWS_ALARMS_ALARMS_H

/* CloudWatch's metric alarms. An alarm is saved as DescribeAlarms shows it. Each Region evaluates
 * its alarms in rounds, one for each minute of its clock. */

#include "chaos/aws/aws.h"
#include "chaos/scenario/hosted_zone.h"

#define ALARM_NAMESPACE "AWS/DynamoDB"
enum { ALARM_SPAN_S_MAX = 7 * 24 * 3600 }; /* of all evaluation periods together */

extern const struct aws_service aws_alarms;
extern const struct aws_kind alarm_kind;

/* ---- alarm_state.c ---- */

/* Adds or replaces an alarm, and keeps its state. Takes the members of PutMetricAlarm. False: the
 * Region has too many. */
bool alarm_put(struct aws_region *region, json_t *alarm);
void alarm_delete(struct aws_region *region, const char *name);
/* If that is a change, notes it and carries out its actions. `data` may be NULL. */
void alarm_set_state(struct aws_region *region, json_t *alarm, const char *state,
                     const char *reason, const char *data, uint64_t at_s);
/* The request of GetMetricData for an evaluation at this time. */
json_t *alarm_query(const json_t *alarm, uint64_t end_s);
uint64_t alarm_period_s(const json_t *alarm);
/* A sentence, if the alarm reads a metric of another AWS service than DynamoDB. Otherwise NULL. */
json_t *alarm_unmeasured(const json_t *alarm);
/* Takes the answer to that request into the alarm's state. Returns the newest value if these data
 * give ALARM, and otherwise NAN: a state that is only kept may be older than the samples. */
double alarm_evaluate(struct aws_region *region, json_t *alarm, const struct aws_reply *reply,
                      uint64_t end_s);
void alarms_status(struct aws_region *region, json_t *lines);
void alarms_report(struct cluster *cluster, struct aws_span span, json_t *lines);

/* ---- alarm_checks.c ---- */

struct alarm_asker {
    struct cluster *cluster;
    uint8_t index; /* of the health check */
};

/* cluster->ask_metric */
bool alarms_ask_metric(struct region_process *process, const struct route_alarm *alarm,
                       uint8_t index);

/* ---- alarm_rounds.c ---- */

/* Auto scaling, which keeps alarms of its own and acts on them. */
struct alarm_owner {
    /* Comes before and after each round, and once a second. Must lead to alarms_go_on, but not
     * from within this call. */
    void (*adjust)(struct aws_region *region);
    /* `refused`: the Region has answered the question for the alarm's metric with an error. */
    void (*evaluated)(struct aws_region *region, const json_t *alarm, double newest, uint64_t end_s,
                      bool refused);
};

struct alarms {
    struct aws_region *region;
    const struct alarm_owner *owner; /* may be NULL */
    json_t *history;                 /* as in DescribeAlarmHistory, oldest first */
    json_t *fired;                   /* by name: when it last left ALARM, in monotonic ns */
    json_t *silent;                  /* by name: true if its last period had no data */
    json_t *failures;                /* by name: how an action last failed; empty if none has */
    uint64_t skipped_ns;             /* of the last long jump of the clock */
    uint64_t stopped_ns;             /* of the Region's last stop */
    struct aws_timer timer;
    bool busy;                  /* the owner or the Region is being asked */
    uint64_t minute;            /* that began when the last round's minute ended */
    uint64_t highest_minute;    /* since the Region started */
    uint64_t repeated_ns;       /* when a round last was not beyond that; 0: never */
    uint64_t missed_ns;         /* when a minute was last left without its round; 0: never */
    uint64_t turn_ns;           /* when the present turn began */
    uint64_t rested_ns;         /* when the last turn that found no work began */
    uint32_t rounds;            /* since it was last up to date */
    uint32_t clock_checks;      /* that may still be spent on waiting for the Region's clock */
    json_t *due;                /* the alarms that this round has yet to evaluate */
    struct list arrived, ready; /* calls that came during the owner's last turn, and before it */
    struct alarm_asker askers[ROUTE_CHECKS_MAX];
};

struct alarms *alarms_of(struct aws_region *region);
/* Whether a minute has ended that some alarm has not seen. */
bool alarms_owe_round(struct aws_region *region, uint64_t now_ms);
bool alarms_are_behind(struct aws_region *region, uint64_t at_ns);
/* Begins the rounds that are due, unless they are under way. */
void alarms_wake(struct aws_region *region);
void alarms_go_on(struct aws_region *region);
/* Runs the handler when all past minutes are evaluated, so that a test can move a clock and then
 * ask. The result is that of aws_later. */
json_t *alarms_await(struct aws_call *call, aws_handler *handler);
void alarms_changed(struct aws_region *region, enum aws_change change);

#endif
