/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/history/journal/ids.h"

/* An attribute may have the name of an entry too, but its value has a type in place of Item or Key.
 */
uint32_t journal_ids_count_entries(const uint8_t *from, const uint8_t *until)
{
    const struct bytes ending = bytes_literal("quest\"");
    uint32_t count = 0;
    while ((from = memchr(from, *ending.at, (size_t)(until - from))) != NULL) {
        if (!bytes_starts_with(bytes_make(from, (size_t)(until - from)), ending)) {
            from++;
            continue;
        }
        for (from += ending.len;
             from < until && (*from <= ' ' || *from == ':' || *from == '{' || *from == '"');)
            from++;
        count += from < until && from[-1] == '"' && (*from == 'I' || *from == 'K');
    }
    return count;
}

struct journal_ids journal_ids_find(struct bytes body, bool is_batch, struct journal_id *room)
{
    struct journal_ids found = {.at = room};
    struct journal_id next;
    uint32_t entry = 0;
    for (const uint8_t *end; (end = operation_id_find(body, &next.id)) != NULL;) {
        entry += is_batch ? journal_ids_count_entries(body.at, end) : 0;
        next.entry = entry <= JOURNAL_ENTRIES_MAX ? (uint8_t)entry : 0;
        body = bytes_make(end, body.len - (size_t)(end - body.at));
        if (found.count > 0 && memcmp(&next, &room[found.count - 1], sizeof(next)) == 0)
            continue;
        if ((found.cut = found.count == JOURNAL_IDS_MAX))
            break;
        room[found.count++] = next;
    }
    return found;
}
