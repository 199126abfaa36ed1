/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_EVIDENCE_EVIDENCE_COURSE_H
#define HISTORY_EVIDENCE_EVIDENCE_COURSE_H

/* Writes the course of a scenario into the evidence: its phases, its faults and its end. Runs and
 * the simulator both use this, so the judge reads the same records from either. The evidence on
 * leaders comes from chaos/cluster/status/groups.h. */

#include "chaos/history/evidence/evidence.h"
#include "chaos/scenario/active_faults.h"
#include "chaos/scenario/engine.h"
#include "region/api/harness/throttle_aim.h"

/* Steps the engine, and records each action before `act` carries it out. */
void evidence_step_engine(struct evidence *evidence, struct engine *engine,
                          const struct engine_input *input,
                          void (*act)(void *context, const struct engine_action *action),
                          void *context);
/* Records that the run itself has failed. The first reason stays. */
void evidence_fail(struct evidence *evidence, uint64_t now_ns, const char *reason);
/* Records the Regions that do not run at the end, and their data as lost. It may be repeated. */
void evidence_note_down(struct evidence *evidence, uint64_t now_ns, uint64_t down_set);

/* These fill a fault's record, and keep its texts in `arena`. `aim` renews only its target. */
void evidence_fault_begin(struct evidence_fault *record, struct arena *arena,
                          const struct active_faults *faults, const struct active_fault *fault);
void evidence_fault_aim(struct evidence_fault *record, struct arena *arena,
                        const struct active_faults *faults, const struct active_fault *fault);
void evidence_fault_refuse(struct evidence_fault *record, struct arena *arena, struct bytes reason);
void evidence_fault_end(struct evidence_fault *record, struct arena *arena,
                        const struct active_fault *fault, uint64_t end_ns, struct bytes observed);
/* Fills an empty buffer with `table orders, index "by-day", key "42", reason ..., only PutItem`, as
 * far as they are set. Index and key are JSON strings in ASCII, so they are safe on a terminal. */
void evidence_print_api_scope(const char *table, const struct throttle_aim *aim,
                              struct op_set operations, struct buf *to);

#endif
