/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/verdict/history/user_log.h"

#include "chaos/verdict/history/history.h"
#include "chaos/verdict/history/items.h"
#include "conflict/base/array.h"

void user_log_deinit(struct user_log *log)
{
    free(log->rows);
    *log = (struct user_log){0};
}

void user_log_copy(const struct user_log *from, uint64_t since_ns, struct user_log *to)
{
    uint32_t last[HISTORY_REGIONS_MAX][USER_KIND_COUNT] = {0}; /* before since_ns */
    for (uint32_t i = 0; i < from->count; i++)
        if (from->rows[i].to_ns < since_ns)
            last[from->rows[i].region][from->rows[i].kind] = i;
    for (uint32_t i = 0; i < from->count; i++) {
        const struct user_row *row = &from->rows[i];
        bool is_state = row->kind >= USER_HEALTHY && row->kind <= USER_DOWN;
        if (row->to_ns >= since_ns || (is_state && last[row->region][row->kind] == i))
            *array_add(to->rows, to->count, to->cap) = *row;
        else if (user_is_bad(row->kind))
            numbers_raise(&to->bad_before_ns, row->to_ns);
    }
    to->forgotten_ns = from->forgotten_ns > since_ns ? from->forgotten_ns : 0;
}

uint32_t user_log_find(const struct user_log *log, uint64_t at_ns)
{
    uint32_t first = 0;
    for (uint32_t step = USER_ROWS_MAX; step > 0; step /= 2)
        if (first + step < log->count && log->rows[first + step].to_ns + USER_BIN_NS < at_ns)
            first += step;
    return first;
}

/* Users were moving at that time if the routes changed next without a new cause. */
void user_log_cut(struct user_log *log, uint64_t until_ns)
{
    uint32_t kept = 0;
    bool decided = false;
    user_log_each(row, log) {
        if (row->from_ns <= until_ns) {
            log->rows[kept++] = *row;
        } else if (!decided && row->kind >= USER_HEALTHY && row->kind <= USER_DRAINED) {
            log->moving = row->kind >= USER_ROUTED;
            decided = true;
        }
    }
    log->count = kept;
}

static void forget_older_half(struct user_log *log)
{
    struct user_log newer = {0};
    uint64_t since_ns = log->rows[log->count / 2].to_ns + 1;
    user_log_copy(log, since_ns, &newer);
    user_log_deinit(log);
    *log = newer;
    log->forgotten_ns = since_ns;
}

void user_log_add(struct user_log *log, enum user_kind kind, uint8_t region, uint64_t from_ns,
                  uint64_t to_ns)
{
    for (uint32_t i = log->count; i > 0 && user_is_request(kind); i--) {
        struct user_row *row = &log->rows[i - 1];
        if (row->to_ns / USER_BIN_NS != to_ns / USER_BIN_NS)
            break;
        if (row->kind != kind || row->region != region)
            continue;
        row->count++;
        numbers_raise(&row->slowest_ns, to_ns - from_ns);
        numbers_lower(&row->from_ns, from_ns);
        numbers_raise(&row->last_ns, from_ns);
        numbers_raise(&row->to_ns, to_ns);
        return;
    }
    if (log->count == USER_ROWS_MAX)
        forget_older_half(log);
    *array_add(log->rows, log->count, log->cap) =
        (struct user_row){from_ns, from_ns, to_ns, to_ns - from_ns, 1, region, (uint8_t)kind};
}
