/* SPDX-License-Identifier: Apache-2.0 */
#ifndef API_SHAPE_VIOLATIONS_H
#define API_SHAPE_VIOLATIONS_H

/* What is wrong with the members of a request, gathered and worded as AWS's framework does it:
 *
 *     2 validation errors detected: Value 'ab' at 'tableName' failed to satisfy constraint: Member
 *     must have length greater than or equal to 3; Value null at 'key' failed to ...
 *
 * AWS has two ways to name a member, and an operation may answer in both:
 *
 *     Value '0' at 'limit' failed to ...    the older: the value, and the name of the Java member
 *     Value at 'Limit' failed to ...        the newer: the name as the request has it */

#include "conflict/base/arena.h"
#include "region/api/json/json.h"
#include "region/api/shape/shapes.h"

enum { VIOLATIONS_MAX = 10 };

struct violations {
    struct buf text;
    uint32_t count;
    bool missing; /* a member that must be there is not */
    bool newer;   /* the way to name members */
    char path[1024];
    size_t path_len;
};

void violations_init(struct violations *violations);
void violations_deinit(struct violations *violations);
/* Forgets all of them, and keeps the memory. */
void violations_reset(struct violations *violations);

/* Extends the path, and returns its length before, for violations_leave. What does not fit is left
 * out. A map's names are kept as they are, a struct's are turned into those of Java. */
size_t violations_enter(struct violations *violations, struct bytes name, bool member);
void violations_leave(struct violations *violations, size_t before);

/* Begins a fault of the value at the path; the caller appends the constraint to the text. The value
 * is NULL for a member that is missing, and the shape may be NULL for one that needs none. */
void violations_begin(struct violations *violations, const struct shape *shape,
                      const json_t *value);

/* The same for a fault that AWS tells without value and name. */
void violations_begin_bare(struct violations *violations);

/* The constraints that have the same words everywhere. */
void violations_add_enumeration(struct violations *violations, const struct shape *shape,
                                const json_t *value);
void violations_add_pattern(struct violations *violations, const json_t *value);
/* Of a number's value, or of anything else's length. */
void violations_add_bound(struct violations *violations, const struct shape *shape,
                          const json_t *value, bool beyond, int64_t bound);

/* The whole message, in the arena; NULL if there are no violations. */
const char *violations_message(const struct violations *violations, struct arena *arena);

#endif
