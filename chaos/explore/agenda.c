/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/explore/agenda.h"

#include <uthash.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/hash.h"

/* For each kind, the calls of one shape that it fits. */
struct shape {
    uint64_t hash;
    uint32_t count[REQUEST_FAULT_COUNT], seen[REQUEST_FAULT_COUNT];
    UT_hash_handle hh;
};

void agenda_init(struct agenda *agenda, const struct planner_options *options)
{
    *agenda = (struct agenda){.options = options, .tables = json_object()};
}

void agenda_deinit(struct agenda *agenda)
{
    for (size_t i = 0; i < array_len(agenda->queues); i++)
        free(agenda->queues[i].entries);
    json_decref(agenda->tables);
}

static const char *keep_table(struct agenda *agenda, const char *name)
{
    if (json_object_get(agenda->tables, name) == NULL)
        json_object_set_new_nocheck(agenda->tables, name, json_string_nocheck(name));
    return json_string_value(json_object_get(agenda->tables, name));
}

/* By the story's name alone, so that shards agree although their runs differ in order. Shard I of N
 * holds exactly the shards I * J to I * J + J - 1 of N * J. */
bool agenda_is_of_shard(const struct planner_options *options, const struct story *story)
{
    struct buf name cleanup(buf_deinit) = {0};
    story_write(story, &name);
    return (XXH3_64bits(name.at, name.len) >> 32) * options->shard_count >> 32 == options->shard;
}

static void add_story(struct agenda *agenda, const struct agenda_entry *parent,
                      struct story_step step, uint32_t rank)
{
    struct agenda_entry entry = {parent->story, rank > parent->rank ? rank : parent->rank};
    entry.story.steps[entry.story.count++] = step;
    if (entry.story.count == 1 && !agenda_is_of_shard(agenda->options, &entry.story))
        return;
    agenda->added++;
    struct agenda_queue *queue = &agenda->queues[parent->story.count * AGENDA_RANKS + entry.rank];
    /* Twice the budget, since a story that holds a failing one takes no run. */
    if (queue->count == AGENDA_QUEUE_MAX || queue->count / 2 >= agenda->options->runs)
        return;
    if (queue->count == queue->cap) {
        queue->cap = queue->cap * 2 + 16;
        queue->entries = xrealloc(queue->entries, queue->cap * sizeof(*queue->entries));
    }
    entry.story.steps[parent->story.count].point.table = keep_table(agenda, step.point.table);
    queue->entries[queue->count++] = entry;
}

/* Only the first variant has the best rank. */
static void add_variants(struct agenda *agenda, const struct agenda_entry *parent,
                         const struct call *call, enum request_fault kind, uint32_t rank)
{
    bool torn = kind == REQUEST_TORN_TRANSACTION;
    uint32_t count = torn ? call->part_count : 1;
    if (kind == REQUEST_REGION_OUTAGE || kind == REQUEST_REGION_LOSS)
        count += call->write_number < STORY_UNREPLICATED_MAX ? call->write_number
                                                             : STORY_UNREPLICATED_MAX;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t variant = torn ? i + 1 : i == 0 ? 0 : call->write_number + 1 - i;
        add_story(agenda, parent, (struct story_step){kind, call->point, variant},
                  rank == 0 && i > 0 ? 1 : rank);
    }
}

/* A program that has lost a Region is not asked to outlive the loss of another. */
static unsigned kinds_after(const struct agenda *agenda, const struct story *story)
{
    unsigned losing = 0, struck = 0;
    for (enum request_fault kind = 0; kind < REQUEST_FAULT_COUNT; kind++)
        losing |= (unsigned)(request_fault_info(kind)->group == REQUEST_GROUP_REGIONS) << kind;
    for (uint32_t i = 0; i < story->count; i++)
        struck |= 1u << story->steps[i].kind;
    return agenda->options->kinds & ~(struck & losing ? losing : 0);
}

void agenda_add(struct agenda *agenda, const struct agenda_entry *parent, const struct call *calls,
                uint32_t count)
{
    struct shape *shapes = NULL, *shape;
    struct arena arena cleanup(arena_deinit) = {0};
    unsigned kinds = kinds_after(agenda, &parent->story);
    check(parent->story.count < STORY_STEPS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        HASH_FIND(hh, shapes, &calls[i].shape, sizeof(uint64_t), shape);
        if (shape == NULL) {
            shape = arena_new(&arena, struct shape);
            shape->hash = calls[i].shape;
            HASH_ADD(hh, shapes, hash, sizeof(uint64_t), shape);
        }
        for (enum request_fault kind = 0; kind < REQUEST_FAULT_COUNT; kind++)
            shape->count[kind] += calls[i].fits >> kind & 1;
    }
    for (uint32_t i = 0; i < count; i++) {
        HASH_FIND(hh, shapes, &calls[i].shape, sizeof(uint64_t), shape);
        check(shape != NULL);
        for (enum request_fault kind = 0; kind < REQUEST_FAULT_COUNT; kind++) {
            if (((calls[i].fits & kinds) >> kind & 1) == 0)
                continue;
            uint32_t nth = ++shape->seen[kind];
            bool second = nth == 2 || nth == shape->count[kind];
            if (kind != REQUEST_REFUSED)
                add_variants(agenda, parent, &calls[i], kind, nth == 1 ? 0 : second ? 1 : 2);
            else if (nth == 1)
                add_variants(agenda, parent, &calls[i], kind, AGENDA_RANKS - 1);
        }
    }
    HASH_CLEAR(hh, shapes);
}

bool agenda_take(struct agenda *agenda, struct agenda_entry *ret)
{
    for (size_t i = 0; i < array_len(agenda->queues); i++) {
        struct agenda_queue *queue = &agenda->queues[i];
        if (queue->taken < queue->count) {
            *ret = queue->entries[queue->taken++];
            return true;
        }
    }
    return false;
}
