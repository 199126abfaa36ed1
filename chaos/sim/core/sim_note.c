/* SPDX-License-Identifier: Apache-2.0 */
/* The hash of a run takes in all that the cores ask for and answer. So two builds with one hash do
 * the same for the same seed, and a change of the code that should change nothing can be checked.
 */

#include "chaos/sim/core/cluster_internal.h"

static void note_bytes(struct sim *sim, struct bytes bytes)
{
    sim_note_u64(sim, bytes.len);
    sim_note(sim, bytes.at, bytes.len);
}

static void note_read(struct sim *sim, const struct store_read *read)
{
    note_bytes(sim, read->begin);
    if (!read->range)
        return;
    note_bytes(sim, read->end);
    sim_note_u64(sim, (uint64_t)read->rows_max << 1 | read->reverse);
    sim_note_u64(sim, read->bytes_max);
}

static void note_table(struct sim *sim, const struct table *table)
{
    note_bytes(sim, bytes_text(table->name));
    sim_note_u64(sim, (uint64_t)table->status << 32 | (uint64_t)table->mode << 16 | table->billing);
    sim_note_u64(sim, table->item_count);
    sim_note_u64(sim, table->size_bytes);
    for (uint32_t i = 0; i < table->replica_count; i++)
        sim_note_u64(sim, (uint64_t)table->replicas[i].region << 8 | table->replicas[i].status);
}

static void note_result(struct sim *sim, const struct op_result *result)
{
    sim_note_u64(sim, result->error);
    note_bytes(sim, result->error ? bytes_text(result->message) : BYTES_NONE);
    note_bytes(sim, result->error_item);
    note_bytes(sim, result->attributes);
    sim_note_u64(sim, (uint64_t)result->count << 32 | result->scanned_count);
    for (uint32_t i = 0; i < result->row_count; i++)
        note_bytes(sim, result->rows[i].item);
    note_bytes(sim, result->last_key_given ? result->last_key : BYTES_NONE);
    for (uint32_t i = 0; i < result->capacity_count; i++)
        sim_note_u64(sim, result->capacity[i].half_units << 1 | result->capacity[i].read);
    if (result->table)
        note_table(sim, result->table);
    for (uint32_t i = 0; i < result->name_count; i++)
        note_bytes(sim, result->names[i]);
}

static void note_keys(struct sim *sim, const struct op *op)
{
    for (uint32_t i = 0; i < op->key_count; i++) {
        sim_note_u64(sim, (uint64_t)op->keys[i].done << 1 | op->keys[i].unprocessed);
        note_bytes(sim, op->keys[i].item);
    }
}

void sim_effect_note(struct sim *sim, uint32_t index, const struct region_effect *effect)
{
    sim_note_u64(sim, sim->now_ns << 8 | index << 4 | effect->kind);
    sim_note_u64(sim, effect->id ^ effect->token);
    sim_note(sim, effect->bytes.at, effect->bytes.len);
    if (effect->kind == REGION_READ)
        note_read(sim, &effect->read);
    if (effect->kind == REGION_REPLY) {
        note_result(sim, &effect->op->result);
        note_keys(sim, effect->op);
    }
}
