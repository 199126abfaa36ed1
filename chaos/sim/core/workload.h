/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SIM_CORE_WORKLOAD_H
#define SIM_CORE_WORKLOAD_H

/* Operations on few keys, so that regions collide. Every item carries the number of the operation
 * that wrote it, so that whatever a read or a replica shows can be traced to its writer. */

#include <stdint.h>

#include "chaos/sim/core/expiry_load.h"
#include "chaos/sim/core/index_load.h"
#include "conflict/base/rng.h"
#include "region/op/op.h"

#define WORKLOAD_TABLE "table"

enum { WORKLOAD_KEYS_MAX = 16 };

enum workload_kind {
    WORKLOAD_PUT,
    WORKLOAD_PUT_NEW, /* attribute_not_exists */
    WORKLOAD_ADD,     /* an update that counts */
    WORKLOAD_DELETE,
    WORKLOAD_GET,
    WORKLOAD_KIND_COUNT
};

struct workload {
    const struct index_load *indexes;
    const struct expiry_load *expiry; /* NULL: none */
    uint32_t key_count;
    uint32_t weights[WORKLOAD_KIND_COUNT];
};

struct workload_op {
    enum workload_kind kind;
    uint32_t key_index;
    uint64_t writer;
    struct version
        acknowledged_before; /* the caller's note: newest acknowledged when it was sent */
    struct op *op;           /* in the arena */
};

void workload_init(struct workload *workload, struct rng *rng, const struct index_load *indexes);
void workload_draw(struct workload *workload, struct rng *rng, struct arena *arena, uint64_t writer,
                   struct workload_op *ret);
/* A number attribute of an item; 0 if it has none of that name. */
uint64_t workload_read_number(struct bytes item, const char *name);
/* The number of the operation that wrote an item; 0 for an empty run. */
uint64_t workload_writer(struct bytes item);
/* indexes: NULL for none. */
struct op *workload_create_table(struct arena *arena, const struct index_load *indexes);
struct op *workload_add_replica(struct arena *arena, uint16_t region);

/* What operations are made of. */
struct op *workload_op_new(struct arena *arena, enum op_kind kind);
struct value workload_value(struct arena *arena, enum value_type type, struct bytes payload);
struct value workload_number(struct arena *arena, uint64_t value);
struct bytes workload_item(struct arena *arena, struct attribute *attributes, size_t count);
void workload_give_value(struct op *op, const char *placeholder, struct value value);

#endif
