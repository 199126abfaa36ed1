/* SPDX-License-Identifier: Apache-2.0 */
/* store_deletes_main URL DIRECTORY ROWS TURNS, for store.py. Each turn writes ROWS rows of a change
 * log to the PostgreSQL engine, deletes them in one group, and prints the seconds of that group. */

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/process/store/store_postgresql.h"
#include "region/store/keyspace.h"

enum { VALUE_BYTES = 200 };

/* Returns the seconds that the group took. */
static double write_group(struct store *store, enum store_operation operation, uint64_t first,
                          uint64_t count)
{
    static const uint8_t value[VALUE_BYTES];
    struct buf batch cleanup(buf_deinit) = {0};
    struct buf key cleanup(buf_deinit) = {0};
    for (uint64_t seq = first; seq < first + count; seq++) {
        if (operation == STORE_DELETE)
            store_batch_delete(&batch, keyspace_log(&key, 1, 0, seq));
        else
            store_batch_put(&batch, keyspace_log(&key, 1, 0, seq), bytes_make(value, VALUE_BYTES));
    }
    uint64_t began_ns = uv_hrtime();
    check(store->ops->write(store, buf_view(&batch), true) == STORE_OK);
    return (double)(uv_hrtime() - began_ns) / 1e9;
}

static bool is_empty(struct store *store)
{
    static const uint8_t end = KEYSPACE_END;
    const struct store_read all = {
        .range = true, .end = bytes_make(&end, 1), .rows_max = 1, .bytes_max = 1};
    struct store_rows rows;
    check(store->ops->read(store, &all, &rows) == STORE_OK);
    return rows.count == 0;
}

int main(int argc, char **argv)
{
    check(argc == 5);
    const struct log log = {STDERR_FILENO, TRACE_WARN, "us-east-1"};
    const struct store_postgresql_config config = {
        .url = argv[1], .name = "deletes", .directory = argv[2], .sync = true, .log = &log};
    char error[512];
    struct store *store = store_postgresql_open(&config, error, sizeof(error));
    if (!store) {
        fprintf(stderr, "%s\n", error);
        return 1;
    }
    uint64_t rows = strtoull(argv[3], NULL, 10), turns = strtoull(argv[4], NULL, 10);
    for (uint64_t turn = 0; turn < turns; turn++) {
        write_group(store, STORE_PUT, turn * rows, rows);
        check(!is_empty(store));
        printf("%.4f\n", write_group(store, STORE_DELETE, turn * rows, rows));
        check(is_empty(store));
    }
    store->ops->free(store);
    return 0;
}
