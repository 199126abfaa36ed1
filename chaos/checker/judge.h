/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECKER_JUDGE_H
#define CHECKER_JUDGE_H

/* The parts of the judge, and what reports ask it about a verdict. */

#include <stdbool.h>

#include "chaos/checker/measure/outcome.h"

/* exit_code.c: the first fault that fails the run because it did nothing; NULL: there is none.
 */
const struct evidence_fault *judge_dud(const struct outcome *outcome);
/* The first check with this verdict; or NULL. */
const struct outcome_check *judge_first_check(const struct outcome *outcome,
                                              enum verdict_kind kind);
/* Returns the graver of two results of checks, in which a failure outranks a doubt. */
enum outcome_exit judge_graver(enum outcome_exit a, enum outcome_exit b);
/* What a limit alone makes of the run. */
enum outcome_exit judge_limit(const struct outcome *outcome, const struct outcome_expect *found);

/* The `until` of a phase of the evidence. */
struct scenario_until judge_awaited(const struct outcome *outcome, uint32_t phase);
/* Whether `outcome->missing` may not be exactly the writes that are missing. Without any
 * acknowledged write the empty list is exact, although the RPO is unknown. */
bool judge_is_incomplete(const struct outcome *outcome);
/* Whether a pass needs that list to be complete. A live report asks for it by default, unless a
 * threshold says how many writes may be missing. */
bool judge_needs_complete(const struct outcome *outcome);
/* Whether a live report has neither a write nor a user's request to judge by. */
bool judge_is_empty(const struct outcome *outcome);
/* Whether a drill's run is only too slow, and by no more than Tidemark itself stood still. */
bool judge_blames_stall(const struct outcome *outcome);
/* The result of thresholds and checks together, which JSON has as `result`. It is a run's verdict.
 */
enum outcome_exit judge_with_checks(const struct outcome *outcome);
/* Compares each threshold with its range, and sets the exit code: the last step of outcome_judge.
 */
void judge_thresholds(struct outcome *outcome);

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
