/* SPDX-License-Identifier: Apache-2.0 */
#ifndef API_HARNESS_THROTTLE_AIM_H
#define API_HARNESS_THROTTLE_AIM_H

/* What a fault throttles, and for which of AWS's reasons. The members `reason`, `index` and `key`
 * say so in the same way to the control API and to a Region's list of faults. */

#include <jansson.h>

#include "region/op/throttle.h"

struct throttle_aim { /* {0}: none */
    bool has_reason;
    enum throttle_reason reason;
    char index[INDEX_NAME_MAX + 1];      /* a global one; empty: any */
    char key[THROTTLE_KEY_TEXT_MAX + 1]; /* empty: any */
};

/* Reads those of the three members that the object has. NULL, or what was expected. */
const char *throttle_aim_read(const json_t *object, struct throttle_aim *ret);
/* From texts that are known to be valid. Each may be NULL. */
struct throttle_aim throttle_aim_make(const char *reason, const char *index, const char *key);
void throttle_aim_write(const struct throttle_aim *aim, json_t *object);
bool throttle_aim_is_set(const struct throttle_aim *aim);
/* Whether `aim` agrees with `like` in all that `like` names. */
bool throttle_aim_agrees(const struct throttle_aim *aim, const struct throttle_aim *like);
/* Whether it throttles each write of a table, whatever the key and the table's indexes. */
bool throttle_aim_stops_writes(const struct throttle_aim *aim);
/* Whether it throttles only for global indexes. */
bool throttle_aim_is_of_index(const struct throttle_aim *aim);
/* Whether it can throttle some request of this operation. */
bool throttle_aim_reaches(const struct throttle_aim *aim, enum op_kind kind);
/* The fault for the core, which borrows from the aim. Without a reason, it throttles both reads and
 * writes: those of a key as a hot key, those of an index for want of provisioned throughput. */
struct throttle_fault throttle_aim_fault(const struct throttle_aim *aim, struct bytes table_name,
                                         double share);

#endif
