/* SPDX-License-Identifier: Apache-2.0 */
/* Each grade is that of an operation of history.c. listing_test.c compares the two. */

#include "chaos/history/journal/listing.h"

#include "chaos/history/journal/history_internal.h"
#include "conflict/base/alloc.h"

struct listed {
    struct request request;
    struct arena *arena;
    uint32_t named; /* the targets and checks of its body */
    struct quality quality;
    struct line_notes notes;
};

void journal_listing_init(struct journal_listing *listing)
{
    *listing = (struct journal_listing){.builder.versions = &listing->versions};
    versions_init(&listing->versions);
}

void journal_listing_deinit(struct journal_listing *listing)
{
    journal_history_deinit(&listing->builder);
    versions_deinit(&listing->versions);
    arena_deinit(&listing->arena);
}

static struct line_table *add_table(struct listed *listed, struct line_table table)
{
    struct line_notes *notes = &listed->notes;
    table.items =
        arena_alloc(listed->arena, sizeof(*table.items) * (table.table.item_count + listed->named));
    notes->tables[notes->table_count] = table;
    return &notes->tables[notes->table_count++];
}

static void add_item(struct listed *listed, struct line_table *table, struct line_item item)
{
    const struct journal_row *row = listed->request.row;
    if (item.item.action != TAIL_ACTION_NONE && row->kind != OP_BATCH_WRITE_ITEM)
        item.item.digest = row->digest;
    if (item.item.action == TAIL_ACTION_NONE && listed->request.op.transactional)
        item.grade = QUALITY_NEITHER;
    table->items[table->item_count++] = item;
    listed->notes.has_bad |= item.grade == QUALITY_BAD;
}

static void add_target(struct listed *listed, const struct body_target *target)
{
    const struct versions *versions = listed->request.builder->versions;
    struct line_table *table = NULL;
    for (uint32_t i = 0; i < listed->notes.table_count && table == NULL; i++)
        if (bytes_equal(listed->notes.tables[i].table.name, target->table))
            table = &listed->notes.tables[i];
    if (table == NULL)
        table = add_table(listed,
                          (struct line_table){.table = {bytes_copy(listed->arena, target->table),
                                                        .consistent = target->consistent},
                                              .from_request = true,
                                              .grade = listed->notes.grade});
    struct line_item item = {.item = {.action = target->action, .digest = target->digest},
                             .from_request = true,
                             .grade = listed->notes.grade};
    uint32_t number = journal_find_table(&listed->request, target->table);
    if (body_target_encode_key(target, versions->tables[number].final.key_names, listed->arena,
                               &item.item.key))
        add_item(listed, table, item);
}

/* Of the part of a served request for which the table names no items. */
static enum quality_grade grade_table(const struct listed *listed, const struct tail_table *table)
{
    const struct request *request = &listed->request;
    if (listed->quality.grade == QUALITY_NEITHER)
        return listed->notes.grade;
    if (table->unprocessed > 0 && (table->item_count == 0 || quality_is_page(request->row->kind)))
        return QUALITY_BAD;
    if (table->item_count > 0 ||
        !journal_is_refused(request, table, journal_outcome_of(request, listed->quality.reason)))
        return listed->notes.grade;
    bool lost = !table->identified && *journal_served(request, table->name) != 0;
    return lost ? QUALITY_BAD : QUALITY_NEITHER;
}

static void add_reported(struct listed *listed, const struct tail_table *reported)
{
    const struct request *request = &listed->request;
    struct line_table *table =
        add_table(listed, (struct line_table){*reported, .grade = grade_table(listed, reported)});
    listed->notes.has_bad |= table->grade == QUALITY_BAD;
    for (uint32_t i = 0; i < reported->item_count; i++) {
        const struct tail_item *item = &reported->items[i];
        add_item(
            listed, table,
            (struct line_item){*item, .grade = quality_of_item(request->row, request->tail,
                                                               reported, item, listed->quality)});
    }
}

/* A ConditionCheck beside writes has no grade of its own. */
static bool has_checks_beside_writes(const struct request *request,
                                     const struct body_targets *targets)
{
    const struct tail *tail = request->tail;
    if (request->row->kind != OP_TRANSACT_WRITE_ITEMS || request->row->digest == 0)
        return false;
    bool writes = targets->count > 0;
    for (uint32_t i = 0; i < tail->table_count; i++)
        for (uint32_t j = 0; j < tail->tables[i].item_count; j++)
            writes |= tail->tables[i].items[j].action != TAIL_ACTION_NONE;
    return writes;
}

/* As in the history, a mistake, a kept body and a read of the table loader prove no table. */
static void note_tables(const struct listed *listed, const struct body_targets *targets)
{
    const struct request *request = &listed->request;
    const struct tail *tail = request->tail;
    journal_note_table(request);
    if (!quality_is_about_items(request->row->kind) || targets->count > 0 ||
        (request->row->loader && !request->writes) ||
        (listed->quality.grade == QUALITY_NEITHER && request->row->outcome == JOURNAL_NOT_DONE))
        return;
    for (uint32_t i = 0; i < tail->table_count; i++) {
        uint16_t name = tail->tables[i].identified
                            ? versions_get_name(request->builder->versions, tail->tables[i].name)
                            : 0;
        if (name != 0)
            (void)journal_note_served(request, name, &tail->tables[i]);
    }
}

struct line_notes journal_listing_row(struct journal_listing *listing,
                                      const struct journal_row *row, const struct tail *tail)
{
    struct listed listed = {.request = {.builder = &listing->builder, .row = row, .tail = tail},
                            .arena = &listing->arena,
                            .quality.grade = QUALITY_NEITHER};
    struct request *request = &listed.request;
    struct body_targets room cleanup(body_targets_deinit);
    const struct body_targets *targets = body_targets_of_row(&room, row, tail);
    bool about_items = quality_is_about_items(row->kind);
    bool judged = journal_find_region(&listing->builder, row->region, &request->op.region);
    arena_reset(&listing->arena);
    listed.named = targets->count + targets->check_count;
    listed.notes.tables =
        arena_alloc(listed.arena, sizeof(struct line_table) * (tail->table_count + listed.named));
    request->writes = about_items && op_writes(row->kind);
    request->op.transactional = has_checks_beside_writes(request, targets);
    if (judged) {
        listed.quality =
            quality_of(row, tail,
                       (struct quality_context){.table_was_there =
                                                    journal_tables_were_there(request, targets)});
        note_tables(&listed, targets);
    }
    bool failed_probe = judged && !about_items && !row->loader && !quality_is_answered(row, tail);
    listed.notes.grade = failed_probe ? QUALITY_BAD : listed.quality.grade;
    listed.notes.has_bad = listed.notes.grade == QUALITY_BAD;
    for (uint32_t i = 0; i < tail->table_count; i++)
        add_reported(&listed, &tail->tables[i]);
    for (uint32_t i = 0; i < targets->count; i++)
        add_target(&listed, &targets->at[i]);
    for (uint32_t i = 0; i < targets->check_count; i++)
        add_target(&listed, &targets->checks[i]);
    return listed.notes;
}
