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
    bool has_strong;            /* a strong table must leave the Region */
    const char *check, *check_timeout; /* may be NULL */
    const char *setup, *setup_timeout; /* may be NULL */
    json_t *check_words, *setup_words; /* of a file's list, in place of the texts; may be NULL */
    bool files_have_routing;
    json_t *table_names;               /* a sentence that names the files' tables; may be NULL */
    const char *before, *down, *after; /* the last two may be NULL until drill_fit_times */
    struct phrase default_down, default_after;
    uint64_t seed;
    struct thresholds thresholds;
    struct row_waivers waivers;
    const char *tolerate;
    bool routed;
    json_t *tables;             /* that the thresholds are about, where they can be; NULL: all */
    json_t *program;            /* its words; none if there are requests */
    json_t *requests, *headers; /* may be NULL */
    const char *rate;           /* may be NULL */
    /* A scenario has only names. Its `env` is in `parts`. */
    json_t *header_names, *values_from; /* may be NULL */
    json_t *values;                     /* named_values.h */
};

/* scenario.c. The text is JSON, so no word of the user's can be read as syntax. */
void drill_write_scenario(const struct drill_plan *plan, const struct drill_outage *outage,
                          uint64_t seed, struct buf *to);
/* Returns the length of that scenario's phases, without the wait for the program. */
uint64_t drill_length_ns(const struct drill_plan *plan, const struct drill_outage *outage);

/* tables.c fits the plan and the settings to the tables of the files. With `takes_regions`,
 * the cluster gets their Regions. False: it has printed a refusal. */
bool drill_fit_tables(struct drill_plan *plan, bool takes_regions, struct config *config);

/* timing.c. The first sets the times that the user has not given. */
void drill_fit_times(struct drill_plan *plan, const struct service_settings *service);
/* Prints a note if the outage ends before the routing can have moved all users. */
void drill_note_short_outage(const struct drill_plan *plan, const struct service_settings *service);
/* Returns a warning if a threshold is judged under a routing that nobody chose; else NULL. */
char *drill_routing_warning_new(const struct drill_plan *plan,
                                const struct config_service *service);

#endif
