/* SPDX-License-Identifier: Apache-2.0 */
/* Gives the writes of a request to the users' operations whose ids it holds. An entry of a
 * BatchWriteItem belongs only to its own ids, because a batch often serves several users. */

#include "chaos/history/journal/history_internal.h"

/* Whether the history has told the entries apart. A refusal may name only the tables. */
static bool has_entries(const struct request *request)
{
    const struct journal_ids ids = request->row->ids;
    for (uint32_t i = 0; i < ids.count; i++)
        if (ids.at[i].entry == 0 || ids.at[i].entry > request->entry ||
            (i > 0 && ids.at[i].entry < ids.at[i - 1].entry))
            return false;
    for (uint32_t i = 0; i < request->tail->table_count && request->tail->head.has_items; i++)
        if (request->tail->tables[i].item_count == 0)
            return false;
    return true;
}

/* Adds the claims of ids that stand for the same writes. */
static void add_group(const struct request *request, const struct journal_id *ids, uint32_t count,
                      struct versions_claim claim)
{
    if (claim.count == 0 && request->row->outcome == JOURNAL_NOT_DONE)
        return;
    for (uint32_t i = 1; i < count; i++)
        claim.shared |= operation_id_compare(&ids[i].id, &ids->id) != 0;
    for (uint32_t i = 0; i < (claim.shared ? count : 1); i++) {
        claim.id = ids[i].id;
        versions_add_claim(request->builder->versions, claim);
    }
}

void journal_add_claims(const struct request *request)
{
    const struct journal_ids ids = request->row->ids;
    if (ids.count == 0 || !request->writes)
        return;
    request->builder->versions->ids_cut |= ids.cut;
    if (!has_entries(request)) {
        uint16_t count = (uint16_t)(request->builder->history->count - request->first);
        add_group(request, ids.at, ids.count,
                  (struct versions_claim){.first = request->first, .count = count});
        return;
    }
    for (uint32_t first = 0, end = 0; first < ids.count; first = end) {
        const uint32_t op = request->ops_by_entry[ids.at[first].entry];
        while (end < ids.count && ids.at[end].entry == ids.at[first].entry)
            end++;
        add_group(request, &ids.at[first], end - first,
                  (struct versions_claim){.first = op - 1, .count = op != 0});
    }
}
