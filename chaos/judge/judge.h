/* SPDX-License-Identifier: Apache-2.0 */
#ifndef JUDGE_JUDGE_H
#define JUDGE_JUDGE_H

/* The parts of judge.c and judge_sentence.c that they share. */

#include <stdbool.h>

#include "chaos/judge/outcome.h"

/* The first fault that fails the run because it did nothing; NULL: there is none. */
const struct outcome_fault *judge_dud(const struct outcome *outcome);
/* The first check with this verdict; or NULL. */
const struct outcome_check *judge_first_check(const struct outcome *outcome,
                                              enum verdict_kind kind);
/* For people: "pass", "harness error", "too slow". */
const char *judge_exit_text(enum outcome_exit exit);
/* One sentence, in the outcome's arena: what is worst, then what is known. */
const char *judge_sentence(struct outcome *outcome);
/* A limit's figure, or its bounds, or else `lead` and the reason why it is not known. */
void judge_say_measured(const struct outcome *outcome, const struct outcome_expect *expect,
                        const char *lead, struct buf *to);
/* judge_tables.c: whether every table is where it must be. */
void judge_tables(struct outcome *outcome, struct verdict *ret);

/* judge_service.c: parts of the sentence. */
void judge_say_service(const struct outcome *outcome, struct buf *to);
/* "BEFORE table ordersAFTER" */
void judge_say_table(const struct outcome *outcome, const char *before, uint16_t table,
                     const char *after, struct buf *to);
/* Why `failover` is known only within bounds: "a write is still waiting for its answer". */
void judge_say_failover_doubt(const struct outcome *outcome, struct buf *to);
/* "at least 3 s: nobody asked the Region again". False: the figure has no such bounds. */
bool judge_say_bounds(const struct outcome *outcome, const struct scenario_expect *expect,
                      struct buf *to);
void judge_say_served(const struct outcome *outcome, struct buf *to);

/* judge_owners.c. False: no Region has a spare. */
bool judge_owners(struct outcome *outcome, struct verdict *ret);

/* judge_homes.c. False: the scenario has no home rules. */
bool judge_homes(struct outcome *outcome, struct verdict *ret);
void judge_say_homes(const struct outcome *outcome, struct buf *to);
/* Why a figure of home Regions is not known, or not exactly. */
void judge_say_homes_doubt(const struct outcome *outcome, const struct scenario_expect *expect,
                           struct buf *to);

/* judge_journal.c, for a workload that is a program. */
#define JUDGE_NO_REQUEST                                                                           \
    "no request reached Tidemark's front door: does your program's SDK read "                      \
    "AWS_ENDPOINT_URL_DYNAMODB?"
void judge_journal(const struct outcome *outcome, struct verdict *ret);
/* Whether the run is unknown because no write of the program is known to be acknowledged. */
bool judge_saw_no_write(const struct outcome *outcome);
/* False: the journal is whole and has no acknowledged write, and none went past the front door. */
bool judge_may_have_written(const struct outcome *outcome);
void judge_say_no_write(const struct outcome *outcome, struct buf *to);
/* Appends a clause if some writes passed the front door and others did not. */
void judge_say_direct(const struct outcome *outcome, struct buf *to);
void judge_say_gap(const struct outcome *outcome, struct buf *to);

/* judge_program.c: a first judgement, for its questions. It leaves the outcome's results alone. */
void judge_program_survey(struct outcome *outcome, struct missing_writes *ret);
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
