/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECKER_MEASURE_OUTCOME_H
#define CHECKER_MEASURE_OUTCOME_H

/* The judge's result: what the checkers found in the evidence, which thresholds hold, and the exit
 * code. Every report is drawn from an outcome. */

#include <jansson.h>

#include "chaos/checker/consistency/chain.h"
#include "chaos/checker/consistency/converge.h"
#include "chaos/checker/consistency/staleness.h"
#include "chaos/checker/lost_writes/lost_by_value.h"
#include "chaos/checker/lost_writes/lost_by_version.h"
#include "chaos/checker/measure/accounting.h"
#include "chaos/checker/measure/affected.h"
#include "chaos/checker/measure/blame.h"
#include "chaos/checker/measure/gap.h"
#include "chaos/checker/measure/proven_losses.h"
#include "chaos/checker/measure/routing.h"
#include "chaos/checker/measure/stranded.h"
#include "chaos/checker/measure/user_figures.h"
#include "chaos/checker/ownership/hollow.h"
#include "chaos/checker/ownership/resends.h"
#include "chaos/checker/recovery/failover.h"
#include "chaos/checker/recovery/rto.h"
#include "chaos/checker/recovery/takeover.h"
#include "chaos/checker/verdict.h"
#include "chaos/history/evidence/evidence.h"

/* Each checker's enumerator, its name, and the check that it belongs to. */
#define OUTCOME_CHECKERS(X)                                                                        \
    X(OWNERS, "owners", CONSISTENCY)                                                               \
    X(TABLES, "tables", RPO)                                                                       \
    X(REGISTER, "register", CONSISTENCY)                                                           \
    X(CHAIN, "chain", CONSISTENCY)                                                                 \
    X(COUNTER, "counter", CONSISTENCY)                                                             \
    X(APPEND, "append", CONSISTENCY)                                                               \
    X(SET, "set", CONSISTENCY)                                                                     \
    X(JOURNAL, "journal", RPO)                                                                     \
    X(RPO, "rpo", RPO)                                                                             \
    X(RECOUNT, "recount", CONSISTENCY)                                                             \
    X(LEDGERS, "ledgers", CONSISTENCY)                                                             \
    X(STALENESS, "staleness", CONSISTENCY)                                                         \
    X(CONVERGE, "converge", CONSISTENCY)                                                           \
    X(HOMES, "homes", HOMES)                                                                       \
    X(USER, "check", USER)                                                                         \
    X(OPERATIONS, "operations", DROPS)

#define OUTCOME_ENUMERATOR(name, ...) CHECKER_##name,
enum checker { CHECKER_NONE, OUTCOME_CHECKERS(OUTCOME_ENUMERATOR) CHECKER_COUNT };

/* One checker's word. */
struct outcome_check {
    enum checker checker;
    const char *name; /* of the checker */
    struct verdict verdict;
    uint64_t took_ns;
};

/* Exit codes of runs and of `tidemark report`, and what stands behind them. */
enum outcome_exit {
    OUTCOME_PASS = 0,
    OUTCOME_WRONG = 1,   /* an expectation that is about data, or a checker */
    OUTCOME_HARNESS = 2, /* the run itself failed, or a fault hit nothing */
    OUTCOME_UNKNOWN = 3, /* the evidence does not decide a check or a threshold */
    OUTCOME_SLOW = 4     /* only timing */
};

/* One line of `expect`. */
struct outcome_expect {
    const struct scenario_expect *expect;
    struct range range;
    enum threshold_result compared; /* of the range alone */
    /* The verdict on it, which all outputs show. Its check may know more than the range does. */
    enum threshold_result result;
    const struct check_problem *problem; /* that has decided the result; may be NULL */
    enum outcome_exit exit;              /* what it makes of the run, after the waivers */
    json_t *note;                        /* one of the outcome's */
};

struct table_count {
    uint32_t least, most;                  /* without and with the doubtful writes */
    uint64_t oldest_ns, perhaps_oldest_ns; /* likewise, the greatest age */
};

struct table_figures { /* of all tables of one name */
    struct table_count lost, overwritten;
    struct table_count delayed; /* stranded, but not lost */
    struct failover_outage worst_outage;
    bool written; /* it acknowledged a write */
};

/* The requests that were bad or slow. Each item of a request counts by itself. */
struct error_figures {
    uint32_t failures;
    uint32_t waiting;      /* of them */
    struct user_span span; /* of the bad ones; all zero: there are none */
};

struct outcome {
    struct arena arena;
    const struct evidence *evidence;
    const struct scenario *scenario; /* the evidence's */

    /* The judge annotates these parts of the evidence, so it has its own copies. The history shares
     * its operations with the evidence. */
    struct history history;
    struct versions *versions; /* NULL: the journal gave none */

    struct outcome_check *checks;
    uint32_t check_count;
    struct outcome_expect *expects;
    uint32_t expect_count;
    struct rpo_losses losses;      /* of a built-in workload */
    struct missing_writes missing; /* of a program */
    struct proven_loss *recalled;  /* further lost writes, whose rows are gone */
    uint32_t recalled_count;
    enum stranded *delays; /* by version. NULL in a live report, or without versions */
    struct rto_table rto;
    struct error_figures errors;
    struct failover_outage worst_outage; /* for `failed_over` */
    struct user_figures users;
    struct operation_figures operations;
    struct ownership *ownership; /* of a program's calls; NULL for a built-in workload */
    struct resends resends;
    struct hollow hollow;
    struct affected affected;
    struct blames blames;
    struct staleness_table staleness;
    struct chain_forks forks;
    struct takeover_times *home_times; /* of each of the evidence's homes.outages */
    struct takeover_time takeovers[HISTORY_REGIONS_MAX]; /* by Region, without home rules */
    uint64_t doubtful_hits;  /* responses from DAX's caches that may be stale */
    struct range weak_order; /* `linearizable` of a built-in workload on an eventual table */
    struct gaps gaps;
    struct accounting accounting;
    struct table_figures *tables; /* of a program, by history_op.table */
    uint32_t table_count;
    struct check_finding *findings; /* by enum scenario_check (checks/checks.h) */
    bool overloaded;                /* the machine's load has spoiled the run's times */
    enum outcome_exit exit;         /* the verdict */
    enum outcome_exit result; /* the same, with the problems that a live report only warns of */

    /* report_summarize fills the rest (chaos/report/note.h). */
    json_t *notes;
    bool warned;            /* it passes, but with a warning */
    json_t *table_rows;     /* table_rows.h */
    const char *verdict;    /* the notes that decide it, on one line: "pass: ..." */
    const char *incomplete; /* why `missing` may not be exact; NULL: it is */
};

/* Judges the evidence, which must outlive the outcome. It does no I/O and changes no evidence.
 * now_ns is called to time the checkers, unless it is NULL. */
void outcome_judge(const struct evidence *evidence, uint64_t (*now_ns)(void), struct outcome *ret);
/* Makes an outcome without any result: the first step of outcome_judge. */
void outcome_init(struct outcome *outcome, const struct evidence *evidence);
/* Also takes an outcome that is all zero. */
void outcome_deinit(struct outcome *outcome);

/* Makes a text in the outcome's arena. */
const char *outcome_text(struct outcome *outcome, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Whether a threshold on the measurement is about this table, or about all. */
bool outcome_has_table_threshold(const struct outcome *outcome, enum scenario_metric metric,
                                 const char *table);
static inline bool outcome_has_threshold(const struct outcome *outcome, enum scenario_metric metric)
{
    return outcome_has_table_threshold(outcome, metric, NULL);
}
/* Whether `expect` names the check. */
static inline bool outcome_has_check(const struct outcome *outcome, enum scenario_check check)
{
    return (outcome->scenario->checks.set >> check & 1) != 0;
}

/* Whether the clients were a program of the user's. */
static inline bool outcome_is_program(const struct outcome *outcome)
{
    return outcome->scenario->workload.kind == SCENARIO_EXEC;
}
static inline bool outcome_has_service(const struct outcome *outcome)
{
    return outcome->scenario->service.regions != 0;
}
/* Whether a service's proxy or a program has recorded the users' operations. */
static inline bool outcome_has_operations(const struct outcome *outcome)
{
    return outcome->evidence->operations.source != OPERATIONS_NONE;
}
/* Whether there is a failover time. A built-in workload's requests are its operations. */
static inline bool outcome_is_timed(const struct outcome *outcome)
{
    return outcome_has_operations(outcome) || !outcome_is_program(outcome);
}

#endif
