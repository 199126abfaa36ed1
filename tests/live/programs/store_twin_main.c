/* SPDX-License-Identifier: Apache-2.0 */
/* store_twin_main URL DIRECTORY SEED ROUNDS: the PostgreSQL engine against the store in memory.
 * Both get the same random batches. Each random read must have the same answer from the store in
 * memory, from a read that waits, and from the readers. Keys are few, so that they meet. They lie
 * around the bounds of the partitions and around the length at which the engine splits them. */

#include <stdio.h>
#include <unistd.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/rng.h"
#include "region/process/store/store_postgresql.h"

enum { READS_PER_ROUND = 100, CHANGES_MAX = 60 };

struct twins {
    struct rng rng;
    struct store *memory, *server;
    struct store_readers *readers;
    struct store_asker asker;
    struct store_read reads[READS_PER_ROUND];
    struct buf begins[READS_PER_ROUND], ends[READS_PER_ROUND];
    uint64_t answers, rows;
};

static struct bytes draw_key(struct rng *rng, struct buf *to)
{
    static const uint8_t tags[] = {0x01, 0x21, 0x22, 0x33, 0x34}, tails[] = {0x00, 0x61, 0xff};
    static const size_t fillings[] = {0, 0, 2497, 2498, 2499, 8000};
    buf_reset(to);
    buf_append_u8(to, tags[rng_below(rng, array_len(tags))]);
    struct rng filler; /* the same bytes in each key, which the server cannot compress */
    rng_init(&filler, 1);
    for (size_t left = fillings[rng_below(rng, array_len(fillings))]; left > 0; left--)
        buf_append_u8(to, (uint8_t)rng_below(&filler, 256));
    for (uint64_t left = rng_below(rng, 4); left > 0; left--)
        buf_append_u8(to, tails[rng_below(rng, array_len(tails))]);
    return buf_view(to);
}

static void write_both(struct twins *twins)
{
    static const uint64_t lengths[] = {1, 10, 300, 20000};
    struct rng *rng = &twins->rng;
    struct buf batch cleanup(buf_deinit) = {0};
    struct buf key cleanup(buf_deinit) = {0};
    struct buf value cleanup(buf_deinit) = {0};
    for (uint64_t left = rng_below(rng, CHANGES_MAX); left > 0; left--) {
        if (left % 4 != 0 || key.len == 0)
            draw_key(rng, &key);
        buf_reset(&value);
        uint64_t len = rng_below(rng, lengths[rng_below(rng, array_len(lengths))]);
        for (uint8_t byte = (uint8_t)rng_below(rng, 256); value.len < len; byte++)
            buf_append_u8(&value, byte);
        if (rng_below(rng, 3) == 0)
            store_batch_delete(&batch, buf_view(&key));
        else
            store_batch_put(&batch, buf_view(&key), buf_view(&value));
    }
    check(twins->memory->ops->write(twins->memory, buf_view(&batch), true) == STORE_OK);
    check(twins->server->ops->write(twins->server, buf_view(&batch), true) == STORE_OK);
}

static struct store_read draw_read(struct rng *rng, struct buf *begin, struct buf *end)
{
    static const uint64_t bytes[] = {1, 9, 3000, 30000, UINT64_MAX};
    static const uint32_t rows[] = {1, 2, 7, UINT32_MAX};
    struct bytes a = draw_key(rng, begin), b = draw_key(rng, end);
    if (rng_below(rng, 4) > 0)
        return (struct store_read){.begin = a};
    bool ordered = bytes_compare(a, b) <= 0;
    struct store_read read = {.range = true, .begin = ordered ? a : b, .end = ordered ? b : a};
    read.reverse = rng_below(rng, 2);
    read.exact = rng_below(rng, 4) == 0;
    read.rows_max = rows[rng_below(rng, array_len(rows))];
    read.bytes_max = bytes[rng_below(rng, array_len(bytes))];
    return read;
}

static void compare(struct store_asker *asker, uint64_t id, enum store_outcome outcome,
                    const struct store_rows *rows)
{
    struct twins *twins = container_of(asker, struct twins, asker);
    struct store_rows expected;
    check(outcome == STORE_OK);
    check(twins->memory->ops->read(twins->memory, &twins->reads[id], &expected) == STORE_OK);
    check(rows->count == expected.count);
    check(rows->more == expected.more);
    for (uint32_t i = 0; i < rows->count; i++) {
        check(bytes_equal(rows->at[i].key, expected.at[i].key));
        check(bytes_equal(rows->at[i].value, expected.at[i].value));
    }
    twins->answers++;
    twins->rows += rows->count;
}

static void read_both(struct twins *twins, struct loop *loop)
{
    struct store_readers *readers = twins->readers;
    for (uint32_t i = 0; i < READS_PER_ROUND; i++) {
        struct store_rows rows;
        twins->reads[i] = draw_read(&twins->rng, &twins->begins[i], &twins->ends[i]);
        compare(&twins->asker, i, twins->server->ops->read(twins->server, &twins->reads[i], &rows),
                &rows);
        readers->ops->ask(readers, &twins->reads[i], &twins->asker, i);
    }
    readers->ops->send(readers);
    while (!readers->ops->idle(readers)) {
        if (readers->ops->has_answer(readers))
            readers->ops->deliver(readers);
        else
            uv_run(&loop->uv, UV_RUN_ONCE);
    }
}

int main(int argc, char **argv)
{
    check(argc == 5);
    static struct twins twins = {.asker = {compare}};
    const struct log log = {STDERR_FILENO, TRACE_WARN, "us-east-1"};
    const struct store_postgresql_config config = {argv[1], "twin", argv[2], true, &log};
    char error[512];
    twins.server = store_postgresql_open(&config, error, sizeof(error));
    if (!twins.server) {
        fprintf(stderr, "%s\n", error);
        return 1;
    }
    struct loop loop;
    loop_init(&loop);
    rng_init(&twins.rng, strtoull(argv[3], NULL, 10));
    twins.memory = store_mem_new();
    twins.readers = store_postgresql_readers(twins.server, &loop);
    for (uint64_t left = strtoull(argv[4], NULL, 10); left > 0; left--) {
        write_both(&twins);
        read_both(&twins, &loop);
    }
    printf("%llu %llu\n", (unsigned long long)twins.answers, (unsigned long long)twins.rows);
    twins.readers->ops->close(twins.readers);
    twins.server->ops->free(twins.server);
    twins.memory->ops->free(twins.memory);
    loop_deinit(&loop);
    for (uint32_t i = 0; i < READS_PER_ROUND; i++) {
        buf_deinit(&twins.begins[i]);
        buf_deinit(&twins.ends[i]);
    }
    return 0;
}
