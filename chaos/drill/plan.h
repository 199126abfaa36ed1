/* SPDX-License-Identifier: Apache-2.0 */
#ifndef DRILL_PLAN_H
#define DRILL_PLAN_H

/* A drill's plan: its settings, fitted to the user's tables and routing. Each outage's scenario is
 * written from it. */

#include "chaos/base/os/terminal.h"
#include "chaos/cluster/config/config_scenario.h"
#include "chaos/drill/outages.h"
#include "chaos/scenario/thresholds.h"

/* Prints a refusal, and is false. A function that fills `error` leaves the code to its caller. */
#define drill_refuse(refusal, ...) (terminal_refuse(refusal, __VA_ARGS__), false)

enum { DRILL_RETURNED_MS = 15000 }; /* for which a run goes on after its last user is back */

struct drill_runbook {
    const char *failover, *failback; /* commands; each may be NULL */
    const char *delay, *timeout;
};

/* The lengths that the user has not given. A text is empty if the user has. */
struct drill_times {
    struct phrase down, after; /* the second counts from the end of a runbook's failback */
    uint64_t overtime_ms;      /* by which an outage runs on while users have not recovered */
    uint64_t scale_out_ms;     /* which a further instance may take; 0: none can start */
    uint64_t early_ms;         /* by which the last phase is shorter if users are back at once */
};

/* Times are checked texts, such as "5s". */
struct drill_plan {
    const char *file; /* of the settings; may be NULL */
    json_t *parts;    /* of config_to_scenario */
    const char *region;
    const char *mode;           /* of all tables; NULL: each keeps its own */
    const char *units;          /* of `workload.units`; may be NULL */
    bool no_failover;           /* of any table */
    json_t *no_failover_tables; /* may be NULL */
    json_t *only_tables;        /* of `workload.tables`; may be NULL */
    bool of_home;               /* a rule makes the Region a home */
    bool needs_sandbox;         /* the user has neither turned it off, nor accepted its lack */
    bool chose_region;          /* the user has not named it */
    uint64_t strong_regions;    /* that a strong table must leave, as bits by ID */
    const char *check, *check_timeout; /* may be NULL */
    const char *setup, *setup_timeout; /* may be NULL */
    json_t *check_words, *setup_words; /* of a file's list, in place of the texts; may be NULL */
    struct drill_runbook runbook;
    json_t *table_names;               /* a sentence that names the files' tables; may be NULL */
    const char *before, *down, *after; /* the last two may be NULL until drill_fit_times */
    struct drill_times times;
    uint64_t seed;
    struct thresholds thresholds;
    struct row_waivers waivers;
    const char *tolerate;
    bool routed;
    json_t *tables;             /* that the thresholds are about, where they can be; NULL: all */
    json_t *program;            /* its words; none if there are requests */
    json_t *requests, *headers; /* may be NULL */
    const struct scenario_pairs *expects; /* as a workload's */
    struct scenario_journeys journeys;
    const char *rate; /* may be NULL */
    /* A scenario has only names. Its `env` is in `parts`. */
    json_t *header_names, *written_journeys, *values_from; /* may be NULL */
    json_t *values;                                        /* named_values.h */
};

/* Whether Tidemark plays the users itself. */
static inline bool drill_has_sender(const struct drill_plan *plan)
{
    return plan->requests != NULL || plan->journeys.count > 0;
}

/* scenario.c. Returns the journeys as a scenario has them, or NULL. Their headers' values go into
 * plan->values. */
json_t *drill_write_journeys(const struct drill_plan *plan);
/* The text is JSON, so no word of the user's can be read as syntax. */
void drill_write_scenario(const struct drill_plan *plan, const struct drill_outage *outage,
                          uint64_t seed, struct buf *to);
/* Returns the length of that scenario's phases, without the wait for the program, and if the users
 * recover in time. */
uint64_t drill_length_ns(const struct drill_plan *plan, const struct drill_outage *outage);

/* tables.c fits the plan and the settings to the tables of the files. With `takes_regions`,
 * the cluster gets their Regions. False: it has printed a refusal. */
bool drill_fit_tables(struct drill_plan *plan, bool takes_regions, struct config *config);

/* timing.c. The first sets the times that the user has not given. */
void drill_fit_times(struct drill_plan *plan, const struct service_settings *service,
                     uint64_t settle_ms);
uint64_t drill_ms_of(const char *time);
/* Prints a note if the outage ends before the routing can have moved all users. */
void drill_note_short_outage(const struct drill_plan *plan, const struct service_settings *service);

#endif
