/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CONTROL_MONITOR_HEAL_ANSWER_H
#define CONTROL_MONITOR_HEAL_ANSWER_H

/* Answers POST /v1/heal once the faults have ended. The answer waits for the replicas to catch up,
 * and names what healing does not undo. */

#include "chaos/control/control.h"

void heal_answer(struct control_request *request);

#endif
