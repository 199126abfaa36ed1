/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECKER_JUDGE_H
#define CHECKER_JUDGE_H

/* The parts of the judge, and what reports ask it about a verdict. */

#include "chaos/checker/checks/checks.h"

/* ---- exit_code.c ---- */

#define JUDGE_OVERLOAD_ADVICE "Run it again with a lower --rate or --jobs, or on a faster machine."

enum objective_kind : uint8_t { OBJECTIVE_RTO, OBJECTIVE_RPO, OBJECTIVE_COUNT };

/* Gives the thresholds, the checks and the run their results: the last step of outcome_judge. */
void judge_conclude(struct outcome *outcome);
/* Returns the graver of two exit codes: ERROR, then FAILED, TOO SLOW and UNKNOWN. */
enum outcome_exit judge_graver(enum outcome_exit a, enum outcome_exit b);
/* Returns the objective that a threshold on the measurement sets; or OBJECTIVE_COUNT. */
enum objective_kind judge_objective_of(enum scenario_metric metric);
/* Finds the first fault that fails the run because it did nothing; or returns NULL. */
const struct evidence_fault *judge_dud(const struct outcome *outcome);
/* Whether a missing or slow emulator may be why a check has a problem. */
bool judge_blames_emulator(const struct outcome *outcome);
/* Whether the checker's verdict is a problem that no waiver covers. */
bool judge_checker_counts(const struct outcome *outcome, const struct outcome_check *checker);
/* Finds the first such checker with this verdict; or returns NULL. */
const struct outcome_check *judge_first_check(const struct outcome *outcome,
                                              enum verdict_kind kind);

/* ---- The other parts ---- */

/* judge_gaps.c: fills outcome->gaps, once the checkers have run. accounting_fill adds more. */
void judge_gaps(struct outcome *outcome);

/* judge_tables.c: whether every table is where it must be. */
void judge_tables(struct outcome *outcome, struct verdict *ret);

/* judge_owners.c. False: no Region has a spare. */
bool judge_owners(struct outcome *outcome, struct verdict *ret);

/* judge_homes.c. False: it is no run with home rules. */
bool judge_homes(struct outcome *outcome, struct verdict *ret);
/* The homes that a phase has waited for in vain, as bits. */
uint64_t judge_unwritten_homes(const struct outcome *outcome);

/* judge_journal.c, for a workload that is a program. */
void judge_journal(const struct outcome *outcome, struct verdict *ret);

/* judge_program.c: a first judgement, for its questions. Its findings have no `parts`. */
void judge_program_survey(const struct evidence *evidence, struct missing_writes *ret);
/* The others need what judge_program_losses has found. */
bool judge_program_losses(struct outcome *outcome, struct verdict *ret);
bool judge_program_order(struct outcome *outcome, struct verdict *ret);
bool judge_program_reads(struct outcome *outcome, struct verdict *ret);
bool judge_program_ledger(struct outcome *outcome, struct verdict *ret);
/* Whether every write in the Regions' logs is in the history, and none is in doubt. */
bool judge_program_saw_all(const struct outcome *outcome);
/* The check that shows two of our own counts to disagree about a program; NULL: they agree. */
const struct outcome_check *judge_disagreement(const struct outcome *outcome);

#endif
