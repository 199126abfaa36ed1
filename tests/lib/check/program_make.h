/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TESTS_PROGRAM_MAKE_H
#define TESTS_PROGRAM_MAKE_H

/* The history of a user's program, for the tests of the failover time. A request takes 5 ms. Its
 * `work` is the number of its unit of work. */

#include "tests/lib/check/history_make.h"

#include <stdlib.h>

#include "chaos/verdict/check/availability/failover.h"
#include "chaos/verdict/history/items.h"
#include "chaos/verdict/history/versions.h"
#include "conflict/base/alloc.h"

#define MS UINT64_C(1000000)

enum { HOME, SPARE };
enum { ORDERS = 1, ACCOUNTS, LOG, HEALTH, PRICES, TABLE_END };
enum { NEW_ITEM = INT32_MAX }; /* one that no other request names */

static struct history history;

static inline struct history_op *request(uint8_t kind, uint8_t region, uint16_t table,
                                         uint32_t item, uint64_t ms, bool good)
{
    uint32_t number = item == NEW_ITEM ? 2 * history.count + 1 : 2 * item;
    struct history_op op = make_op(kind, number * TABLE_END + table, ms * MS, (ms + 5) * MS);
    op.table = table;
    op.region = region;
    op.client = history.count;
    op.outcome = good ? HISTORY_OK : HISTORY_FAILED;
    op.reason = good ? HISTORY_REASON_NONE : HISTORY_REASON_REFUSED;
    uint32_t index = history_append(&history, &op, NULL);
    return &history.ops[index];
}

/* Makes the request a call without items, such as DescribeTable. */
static inline struct history_op *as_probe(struct history_op *op)
{
    op->table = HISTORY_TABLE_NONE;
    op->key = HISTORY_KEY_NONE;
    op->role = HISTORY_EVIDENCE;
    op->probe = true;
    return op;
}

/* Each unit has waited for waited_ms before each of its requests. */
static inline struct failover_figures measure_program(const struct failover_options *options,
                                                      uint32_t waited_ms)
{
    uint64_t key_max = 0, unit_max = 0;
    for (const struct history_op *op = history.ops; op < history.ops + history.count; op++) {
        numbers_raise(&key_max, op->key == HISTORY_KEY_NONE ? 0 : op->key);
        numbers_raise(&unit_max, op->work);
    }
    struct versions versions = {.unit_count = (uint32_t)unit_max + 1,
                                .work_count = (uint32_t)unit_max + 1};
    struct failover_figures figures;
    if (unit_max > 0) {
        versions.items = xcalloc(key_max + 1, sizeof(*versions.items));
        versions.works = xcalloc(unit_max + 1, sizeof(*versions.works));
        history.versions = &versions;
    }
    for (uint32_t i = 0; i < history.count && unit_max > 0; i++) {
        const struct history_op *op = &history.ops[i];
        versions.works[op->work] = (struct versions_work){op->work, .waited_ms = waited_ms};
        if (op->key != HISTORY_KEY_NONE)
            versions.items[op->key].first = op->key;
    }
    failover_measure(&history, options, &figures);
    history.versions = NULL;
    free(versions.items);
    free(versions.works);
    return figures;
}

static inline uint64_t ms_of(struct failover_wait wait)
{
    return wait.ns >= RTO_UNKNOWN ? wait.ns : wait.ns / MS;
}

#define assert_bounds(bounds, least_ms, most_ms)                                                   \
    do {                                                                                           \
        assert_int_equal(ms_of((bounds).least), least_ms);                                         \
        assert_int_equal(ms_of((bounds).most), most_ms);                                           \
    } while (false)

#endif
