/* SPDX-License-Identifier: Apache-2.0 */
#ifndef FRONT_DOOR_DOOR_FOLLOWUP_H
#define FRONT_DOOR_DOOR_FOLLOWUP_H

/* Recognises the calls with which a program gets over a fault: it repeats a write that got no
 * response, sends unprocessed keys again, or asks for the next page. A wide story spares these, or
 * no program could pass it. A follow-up that never comes is a hazard (call.unsent, call.unread).
 *
 * Each function takes a try of a point. */

#include "chaos/front_door/door_trace.h"

/* An SDK has a quota for the retries that are under way; that for JavaScript holds 35. So a wide
 * story loses no response while this many calls await their retry. Up to twice as many wait if
 * their shapes differ, so that one test's parallel writes do not shield the tests beside it. */
enum { DOOR_AWAITED_MAX = 16 };
/* A lease lock writes a new token in each attempt, so it needs a first try that is answered. After
 * this many lost responses in a row on one item, a wide story lets one write through. */
enum { DOOR_LOST_IN_A_ROW_MAX = 3 };

/* Of a first try, before it goes to its Region. Returns a bit for each kind that must spare it. */
unsigned door_followup_request(struct door_trace *trace, const struct trace_try *attempt);
/* The Region has given keys back, or has cut the page short. */
void door_followup_expect(struct door_trace *trace, const struct trace_try *attempt,
                          enum request_fault kind);

/* Under a wide story, for each response to a write. Returns whether the response may be lost. */
bool door_followup_response(struct door_trace *trace, const struct trace_try *attempt);
void door_followup_expect_retry(struct door_trace *trace, const struct trace_try *attempt);

#endif
