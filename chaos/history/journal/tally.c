/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/history/journal/tally.h"

#include <stdio.h>

#include "chaos/base/text/text.h"
#include "chaos/history/journal/quality.h"
#include "conflict/region_id.h"

/* A message may quote the request, and the verdict goes to a terminal. */
static void blank_controls(char *text)
{
    for (uint8_t *at = (uint8_t *)text; *at != 0; at++) {
        if (at[0] == 0xc2 && at[1] >= 0x80 && at[1] < 0xa0) /* U+0080 to U+009F */
            at[0] = at[1] = ' ';
        else if (at[0] < ' ' || at[0] == 0x7f)
            at[0] = ' ';
    }
}

static void note_refusal(char to[TALLY_REFUSAL_MAX], const struct journal_row *row,
                         const struct tail *tail)
{
    const char *name =
        row->kind == OP_KIND_COUNT ? "an unknown operation" : op_name(journal_row_called(row));
    struct bytes message = tail->message.len > 0 ? tail->message : bytes_literal("");
    if (tail->head.error != API_OK)
        snprintf(to, TALLY_REFUSAL_MAX, "%s, %s%s%.*s", name, api_error_name(tail->head.error),
                 message.len > 0 ? ": " : "", (int)message.len, (const char *)message.at);
    else if (row->status != 0)
        snprintf(to, TALLY_REFUSAL_MAX, "%s, HTTP status %u", name, row->status);
    else
        snprintf(to, TALLY_REFUSAL_MAX, "%s, no response", name);
    blank_controls(to);
}

/* Counts the request if the front door's refusal begins with the prefix. */
static void count_unknown(struct tally_unknown *to, const char *prefix,
                          const struct journal_row *row, struct bytes message)
{
    char name[TALLY_NAME_MAX + 1];
    if (row->region != REGION_ID_NONE || !text_take_prefix(&message, prefix))
        return;
    to->requests++;
    to->writes += quality_is_about_items(row->kind) && op_writes(row->kind);
    snprintf(name, sizeof(name), "%.*s", (int)message.len, (const char *)message.at);
    name[strcspn(name, "'")] = 0;
    blank_controls(name);
    for (uint32_t i = 0; i < TALLY_NAMES_MAX; i++)
        if (to->names[i][0] == 0 || strcmp(to->names[i], name) == 0) {
            memcpy(to->names[i], name, strlen(name) + 1);
            return;
        }
}

bool journal_tally_counts(const struct journal_tally *tally, struct bytes table)
{
    for (uint32_t i = 0; i < tally->table_count; i++) {
        if (bytes_is(table, tally->tables[i]))
            return true;
    }
    return tally->table_count == 0;
}

static bool has_unknown_statement(const struct tail *tail)
{
    for (uint32_t i = 0; i < tail->table_count; i++) {
        for (uint32_t j = 0; j < tail->tables[i].item_count; j++) {
            if (tail->tables[i].items[j].unknown)
                return true;
        }
    }
    return false;
}

static void count_served(struct journal_tally *tally, const struct tail *tail)
{
    uint32_t named = 0;
    bool counts = false;
    for (uint32_t i = 0; i < tail->table_count; i++) {
        const struct tail_table *table = &tail->tables[i];
        named += table->item_count;
        if (!journal_tally_counts(tally, table->name))
            continue;
        counts = true;
        tally->unprocessed += quality_is_page(tail->head.kind) ? 0 : table->unprocessed;
    }
    tally->sampled |= counts && tail->count > named;
}

/* The mark is on the whole response, so it does not tell which table of a batch was stale. */
static void count_stale(struct journal_tally *tally, const struct journal_row *row,
                        const struct tail *tail)
{
    enum op_kind called = journal_row_called(row);
    uint32_t counted = 0;
    for (uint32_t i = 0; i < tail->table_count; i++)
        counted += journal_tally_counts(tally, tail->tables[i].name);
    if (counted < tail->table_count || called == OP_KIND_COUNT) {
        tally->stale.doubtful += counted > 0;
        return;
    }
    tally->stale.count++;
    tally->stale.by_operation[called]++;
    if (counted == 1 && tally->stale.table[0] == 0 && tail->tables->name.len > 0)
        snprintf(tally->stale.table, sizeof(tally->stale.table), "%.*s",
                 (int)tail->tables->name.len, (const char *)tail->tables->name.at);
}

void journal_tally_row(struct journal_tally *tally, const struct journal_row *row,
                       const struct tail *tail)
{
    enum api_error error = tail->head.error;
    bool writes = row->kind != OP_KIND_COUNT && op_writes(row->kind);
    bool done = row->outcome == JOURNAL_DONE, refused = row->outcome == JOURNAL_NOT_DONE;
    tally->restored |= !refused && (row->kind == OP_RESTORE_BACKUP ||
                                    row->kind == OP_RESTORE_TIME || row->kind == OP_START_IMPORT);
    if (row->loader) {
        tally->loaded |= writes;
        return;
    }
    tally->asked_id_set |= region_id_valid(row->region) ? UINT64_C(1) << row->region : 0;
    if (!journal_row_is_request(row))
        return;
    tally->requests++;
    count_unknown(&tally->unknown_regions, TALLY_UNKNOWN_REGION, row, tail->message);
    count_unknown(&tally->unknown_services, TALLY_UNKNOWN_SERVICE, row, tail->message);
    for (unsigned rest = row->work.ignored; rest != 0; rest &= rest - 1)
        tally->ignored_headers[__builtin_ctz(rest)]++;
    tally->unread +=
        row->region == REGION_ID_NONE && row->kind == OP_KIND_COUNT && error == API_UNAVAILABLE;
    if (row->region == REGION_ID_NONE && error == API_REQUEST_TOO_LARGE)
        journal_tally_mistake(tally, row, tail);
    tally->good +=
        done || error == API_REPLICATED_WRITE_CONFLICT || error == API_TRANSACTION_CONFLICT;
    bool doubtful = done ? row->statement && has_unknown_statement(tail) : !refused;
    tally->doubtful += writes && doubtful && op_shape(row->kind) != OP_SHAPE_CONTROL;
    uint64_t counted = 0, others = 0;
    for (uint32_t i = 0; i < tail->table_count; i++) {
        uint64_t *sum = journal_tally_counts(tally, tail->tables[i].name) ? &counted : &others;
        for (uint32_t j = 0; j < tail->tables[i].item_count; j++)
            *sum += op_effect_writes(tail->tables[i].items[j].effect) &&
                    !tail->tables[i].items[j].unknown;
    }
    tally->promised += done ? counted : 0;
    tally->maybe_read += done && row->reset_ns != 0 ? counted : 0;
    tally->left_out += done ? others : 0;
    tally->straddling += row->kind == OP_TRANSACT_WRITE_ITEMS && counted > 0 && others > 0;
    if (done)
        count_served(tally, tail);
    if (done && tail->head.stale)
        count_stale(tally, row, tail);
    if ((refused || error != API_OK) &&
        (tally->refusal[0] == 0 || (writes && !tally->refusal_writes))) {
        note_refusal(tally->refusal, row, tail);
        tally->refusal_writes = writes;
    }
}

void journal_tally_mistake(struct journal_tally *tally, const struct journal_row *row,
                           const struct tail *tail)
{
    tally->denied += tail->head.error == API_ACCESS_DENIED;
    if (tally->mistakes++ > 0)
        return;
    note_refusal(tally->mistake, row, tail);
    tally->mistake_error = tail->head.error;
}

void journal_tally_gap(struct journal_tally *tally, const struct journal_gap *gap)
{
    tally->has_gap = true;
    tally->full |= gap->why == JOURNAL_GAP_FULL;
    tally->missing += gap->requests;
}
