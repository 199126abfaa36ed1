/* SPDX-License-Identifier: Apache-2.0 */
#ifndef DRILL_SUMMARY_ROW_H
#define DRILL_SUMMARY_ROW_H

/* What a comparison keeps of one saved run: its figures, its result, and the notes that a summary
 * shows. Figures stay numbers until cells.c prints them. */

#include "chaos/checker/judge.h"
#include "chaos/report/note.h"
#include "chaos/report/steps.h"

/* What a drill knows of a row, beyond the files of its run. */
struct row_outage {
    const char *name, *about;
    bool judges_rpo; /* otherwise the fault decides how many writes are stranded */
    bool fails_connects, by_chance;
};

/* A waiver of a drill, which may be of one outage. */
struct row_waiver {
    struct waiver waiver;
    const char *text;                /* as it was typed */
    const struct row_outage *outage; /* NULL: all */
};

#define DRILL_WAIVER_NO_SANDBOX "no_sandbox"

struct row_waivers {
    struct row_waiver *at;
    uint32_t count;
    bool no_sandbox; /* DRILL_WAIVER_NO_SANDBOX is given too, which is of no check */
};

static inline bool row_waiver_applies(const struct row_waiver *waiver,
                                      const struct row_outage *outage)
{
    return waiver->outage == NULL || waiver->outage == outage;
}

enum row_failover { ROW_TIMED, ROW_NO_ERRORS, ROW_STAYED, ROW_CRASHED };

/* The gravest comes last. */
enum objective_result { OBJECTIVE_UNSET, OBJECTIVE_MET, OBJECTIVE_UNKNOWN, OBJECTIVE_MISSED };

struct row_objective {
    enum objective_result result;
    const char *threshold;    /* "60 s", "5 s and 10 writes of table orders"; NULL: it is unset */
    struct range time, count; /* of the judged tables. The RTO has no count. */
    const char *reason;       /* why its check did not pass, if its figures do not show it */
};

/* One reason why a row did not pass. Rows with the same key share one finding. */
struct row_problem {
    const char *key;
    const char *code; /* of its note; NULL: it has none */
    const char *text, *advice;
    enum scenario_check check; /* CHECK_COUNT: it is of the run itself */
    enum outcome_exit exit;
    uint32_t details; /* how many facts its note has */
    bool is_cause;
    bool is_need;    /* its cause is a failed call, which comes before all else */
    bool has_output; /* the row's logs belong to it */
};

struct row_remark {
    const char *code, *text, *advice;
    bool untested; /* it says what the run has not tested */
};

struct row_check {
    enum check_result result;
    enum outcome_exit exit;
    json_t *json;    /* as in figures.json; NULL: the run does not list the check */
    json_t *waivers; /* the set of those that it would need to pass */
};

/* Texts lie in the arena, and may be NULL. A row without a folder has no run and no figures. */
struct row {
    struct arena arena;
    const struct row_outage *outage; /* NULL: it is a row of `compare` */
    const char *name, *about, *folder, *command, *assumed;
    const char *run;    /* the name of its folder within the drill's */
    const char *source; /* the folder that `compare` was given */

    bool began;          /* its outage */
    bool overloaded;     /* the machine's load has spoiled its times */
    bool was_repeated;   /* for that reason, so its doubts need no fix */
    bool has_verdict;    /* it is a drill's run */
    bool has_median_lag; /* in `assumed` */
    uint64_t length_ns, lag_ns;
    enum row_failover failover_kind;
    uint64_t stayed_ns;    /* of ROW_STAYED */
    bool failover_is_wait; /* the slowest operation has decided the failover time */
    struct range failover, lost, lost_age, overwritten, missing, write_p50, write_p99;
    uint64_t operations, failed_operations;
    uint32_t affected[HARM_COUNT][2]; /* certainly, and perhaps */
    bool has_check;
    enum verdict_kind check;
    struct row_objective objectives[OBJECTIVE_COUNT];
    json_t *figures, *bounds; /* as in figures.json */

    struct step_counts steps;
    struct user_span outage_span; /* all zero: there was none */
    uint64_t rto_ns;              /* the threshold; 0: there is none */

    enum outcome_exit exit;
    struct row_check checks[CHECK_COUNT];
    json_t *strangers; /* the set of its waivers whose subjects it has not seen */
    const char *reason;
    struct row_problem *problems;
    struct row_remark *remarks;
    uint32_t problem_count, problem_cap, remark_count;
    json_t *needs;        /* as needs_list gives them */
    json_t *emulated;     /* the set of the services that the emulator has served */
    const char *emulator; /* its name and version */
    json_t *setup;        /* a list of lines */
    json_t *logs;         /* the paths of those that may explain its result */
    json_t *output;       /* their last lines, which only the terminal shows */

    const struct row *runs; /* if several count, all of them; this row is a copy of the worst */
    uint32_t run_count;
    json_t *spoiled_runs; /* borrowed: the folders' names of those that were repeated; or NULL */
};

/* ---- row.c ---- */

/* Makes the row of a summarized outcome. `outage` is NULL for a row of `compare`. */
void row_init(struct row *row, const struct outcome *outcome, const struct row_outage *outage,
              const char *folder);
/* Does so for a saved run, which it judges again. The run's settings are
 * added to `settings`, unless that is NULL: each as its value, and the text to show for it.
 * False: `error` says why, and there is nothing to deinit. */
[[nodiscard]] bool row_read(const char *folder, const struct row_outage *outage, json_t *settings,
                            struct buf *error, struct row *ret);
/* Makes the row of a run that left no report but this log, or with NULL of one that is not run. */
void row_init_without_run(struct row *row, const struct row_outage *outage, const char *log);
void row_deinit(struct row *row);
bool row_is_worse(const struct row *row, const struct row *other);

/* ---- The parts of row_init ---- */

struct row_reader {
    struct row *row;
    const struct outcome *outcome;
};

/* Copies a text into the row, as clean UTF-8. Takes NULL. */
const char *row_keep(struct row *row, const char *text);
/* Appends the text as a sentence, after a space if `to` has one already. */
void row_append_sentence(const char *text, struct buf *to);

/* row_problems.c: the first fills `checks`, and the second `strangers`, `reason` and `problems`. */
void row_take_checks(struct row_reader *reader);
void row_find_problems(struct row_reader *reader);
/* row_evidence.c: fills `setup`, `logs`, `output` and `remarks`. It needs the problems. */
void row_quote_evidence(struct row_reader *reader);
/* Adds a log to `logs` and `output`, unless it is empty. */
void row_add_log(struct row *row, const char *path);

#endif
