/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/checker/measure/proven_losses.h"

#include "chaos/checker/measure/outcome.h"
#include "conflict/base/hash.h"

static uint64_t id_of(const struct outcome *outcome, const struct missing_write *write)
{
    uint64_t seed = XXH3_64bits_withSeed(write->table, strlen(write->table),
                                         outcome->history.ops[write->op].return_ns);
    return XXH3_64bits_withSeed(write->key, strlen(write->key), seed);
}

/* Returns 1 + the index of the loss, or 0. */
static uint32_t find(const struct proven_losses *losses, uint64_t id)
{
    struct numbering_search search = numbering_search(id, BYTES_NONE);
    while (numbering_next(&losses->by_id, &search))
        if (losses->at[search.number - 1].id == id)
            return search.number;
    return 0;
}

void proven_losses_add(struct proven_losses *losses, const struct outcome *outcome)
{
    for (uint32_t i = 0; i < outcome->missing.count && losses->count < PROVEN_LOSSES_MAX; i++) {
        const struct missing_write *write = &outcome->missing.at[i];
        const struct history_op *op = &outcome->history.ops[write->op];
        if (write->doubtful || (write->reason != MISSING_DISK && write->reason != MISSING_REMOVED))
            continue;
        uint64_t id = id_of(outcome, write);
        if (find(losses, id) != 0)
            continue;
        const struct numbering_search search = numbering_search(id, BYTES_NONE);
        *array_add(losses->at, losses->count, losses->cap) =
            (struct proven_loss){.table = bytes_copy_text(&losses->arena, bytes_text(write->table)),
                                 .id = id,
                                 .invoke_ns = op->invoke_ns,
                                 .return_ns = op->return_ns,
                                 .age_ns = write->age_ns,
                                 .bytes = write->bytes,
                                 .writer = history_writer(op),
                                 .reason = write->reason};
        numbering_add(&losses->by_id, &search, losses->count);
    }
}

void proven_losses_recall(const struct proven_losses *losses, struct outcome *outcome)
{
    const struct evidence *evidence = outcome->evidence;
    bool *listed cleanup(array_free) = xcalloc(losses->count + 1, sizeof(*listed));
    outcome->recalled = arena_array(&outcome->arena, struct proven_loss, losses->count);
    for (uint32_t i = 0; i < outcome->missing.count; i++)
        if (!outcome->missing.at[i].doubtful)
            listed[find(losses, id_of(outcome, &outcome->missing.at[i]))] = true;
    for (uint32_t i = 0; i < losses->count; i++) {
        const struct proven_loss *loss = &losses->at[i];
        if (!listed[i + 1] && loss->return_ns >= evidence->began_ns &&
            loss->invoke_ns <= evidence->ended_ns &&
            !(evidence->left_out_regions >> loss->writer & 1) &&
            scenario_counts_table(outcome->scenario, loss->table))
            outcome->recalled[outcome->recalled_count++] = *loss;
    }
}

void proven_losses_deinit(struct proven_losses *losses)
{
    free(losses->at);
    numbering_deinit(&losses->by_id);
    arena_deinit(&losses->arena);
    *losses = (struct proven_losses){0};
}
