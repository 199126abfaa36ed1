/* SPDX-License-Identifier: Apache-2.0 */
/* What a start finds in the epoch file, after each way in which the process before it can end. */

#include "region/process/base/epoch_file.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>
#include <unistd.h>

#include "conflict/base/alloc.h"
#include "region/store/keyspace.h"

enum { BOOT = 1, NEXT_BOOT = 3, EPOCH = 77 };

static char path[32];
static int descriptor;
static struct store *disk, *running;
static const struct store_ops *memory_ops;
static struct store_ops lasting_ops; /* the disk outlives the process */

static void keep(struct store *store)
{
    (void)store;
}

static void replace_disk(void)
{
    if (disk)
        memory_ops->free(disk);
    disk = store_mem_new();
    memory_ops = disk->ops;
    lasting_ops =
        (struct store_ops){.read = memory_ops->read, .write = memory_ops->write, .free = keep};
    disk->ops = &lasting_ops;
}

static int begin(void **state)
{
    (void)state;
    static const char pattern[] = "/tmp/tidemark-epoch-XXXXXX";
    memcpy(path, pattern, sizeof(pattern));
    descriptor = mkstemp(path);
    replace_disk();
    return descriptor < 0;
}

static void stop(void)
{
    if (running)
        running->ops->free(running);
    running = NULL;
}

static int end(void **state)
{
    (void)state;
    stop();
    close(descriptor);
    return unlink(path);
}

/* A process that still runs is killed first: it writes nothing more. */
static struct epoch_file_findings start(uint64_t boot, bool sync)
{
    char content[64];
    ssize_t len = pread(descriptor, content, sizeof(content), 0);
    stop();
    assert_int_equal(pwrite(descriptor, content, (size_t)len, 0), len);
    struct epoch_file_findings found;
    running = epoch_file_take_store(disk, path, boot, sync, &found);
    assert_non_null(running);
    return found;
}

static void write_epoch(struct store *store)
{
    struct buf key cleanup(buf_deinit) = {0}, value cleanup(buf_deinit) = {0};
    struct buf batch cleanup(buf_deinit) = {0};
    region_meta_encode(&(struct region_meta){.format = STORE_FORMAT, .epoch = EPOCH}, &value);
    store_batch_put(&batch, keyspace_tag(&key, KEYSPACE_META), buf_view(&value));
    assert_int_equal(store->ops->write(store, buf_view(&batch), false), STORE_OK);
}

static void test_a_whole_store_is_not_rewound(void **state)
{
    (void)state;
    assert_false(start(BOOT, false).rewound);
    write_epoch(running);
    assert_false(start(BOOT, false).rewound); /* killed */
    stop();
    assert_false(start(NEXT_BOOT, true).rewound); /* stopped before the machine was */
    write_epoch(running);
    assert_false(start(BOOT, true).rewound); /* a power cut with fsync */
}

static void test_a_power_cut_counts_until_the_next_write(void **state)
{
    (void)state;
    start(BOOT, false);
    write_epoch(running);
    assert_true(start(NEXT_BOOT, true).rewound);
    assert_true(start(NEXT_BOOT, false).rewound);
    write_epoch(running);
    assert_false(start(NEXT_BOOT, false).rewound);
}

static void test_the_epoch_outlives_the_store(void **state)
{
    (void)state;
    start(BOOT, true);
    write_epoch(running);
    stop();
    replace_disk();
    struct epoch_file_findings found = start(BOOT, true);
    assert_true(found.rewound);
    assert_int_equal(found.epoch_floor, EPOCH);
}

static void test_a_store_without_a_file_is_trusted(void **state)
{
    (void)state;
    write_epoch(disk);
    struct epoch_file_findings found = start(BOOT, false);
    assert_false(found.rewound);
    assert_int_equal(found.epoch_floor, EPOCH);
}

static void test_damaged_and_foreign_files(void **state)
{
    (void)state;
    start(BOOT, true);
    assert_int_equal(pwrite(descriptor, "x", 1, 8), 1);
    struct epoch_file_findings found = start(BOOT, true);
    assert_true(found.rewound);
    stop();
    assert_int_equal(pwrite(descriptor, "x", 1, 100), 1);
    assert_null(epoch_file_take_store(disk, path, BOOT, true, &found));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_whole_store_is_not_rewound, begin, end),
        cmocka_unit_test_setup_teardown(test_a_power_cut_counts_until_the_next_write, begin, end),
        cmocka_unit_test_setup_teardown(test_the_epoch_outlives_the_store, begin, end),
        cmocka_unit_test_setup_teardown(test_a_store_without_a_file_is_trusted, begin, end),
        cmocka_unit_test_setup_teardown(test_damaged_and_foreign_files, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
