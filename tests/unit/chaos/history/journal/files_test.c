/* SPDX-License-Identifier: Apache-2.0 */
/* The journal's writer and reader on real files: bounds, damage, resets, and a disk that is slow or
 * full. What the reader visits is summed up in a text. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <fcntl.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

#include "chaos/history/journal/block.h"
#include "chaos/history/journal/folder.h"
#include "chaos/history/journal/line.h"
#include "chaos/history/journal/reader.h"
#include "chaos/history/journal/writer.h"
#include "conflict/base/alloc.h"
#include "tests/lib/scratch.h"

enum { MIB = 1024 * 1024 };

static char path[64];
static struct loop loop;
static struct journal_writer *writer;
static struct {
    struct buf text; /* "|" for a life, a word for a gap, one letter for a run of like outcomes */
    uint64_t rows, missing, last_ns;
} seen;

static int set_up(void **state)
{
    (void)state;
    snprintf(path, sizeof(path), "/tmp/tidemark-journal-XXXXXX");
    return mkdtemp(path) == NULL;
}

static int tear_down(void **state)
{
    (void)state;
    buf_deinit(&seen.text);
    remove_directory(path);
    return 0;
}

static void begin(uint64_t bytes_max, bool ring)
{
    loop_init(&loop);
    writer = journal_writer_open(&loop, &(struct journal_config){path, bytes_max, ring}, NULL);
}

static void end(void)
{
    journal_writer_close(writer);
    loop_deinit(&loop);
}

static void write_done(uint32_t connection, uint64_t start_ns, uint64_t end_ns)
{
    const struct journal_row row = {
        .connection = connection, .start_ns = start_ns, .end_ns = end_ns};
    journal_write_row(writer, &row, BYTES_NONE);
}

/* Four of these rows fill a block. */
static void write_large(uint32_t count)
{
    static const uint8_t body[JOURNAL_REQUEST_MAX];
    struct journal_row row = {
        .outcome = JOURNAL_NOT_DONE, .request = {body, sizeof(body)}, .request_len = sizeof(body)};
    for (row.end_ns = 1; row.end_ns <= count; row.end_ns++)
        journal_write_row(writer, &row, BYTES_NONE);
}

static void on_row(void *context, const struct journal_row *row, const struct tail *tail)
{
    (void)context, (void)tail;
    uint8_t letter = row->reset_ns != 0 ? 'M' : (uint8_t) "DUN?"[row->outcome];
    if (row->request.len == 0 || seen.text.at[seen.text.len - 1] != letter)
        buf_append_u8(&seen.text, letter);
    seen.rows++;
    seen.last_ns = row->end_ns;
}

static void on_gap(void *context, const struct journal_gap *gap)
{
    (void)context;
    buf_printf(&seen.text, "(%s)", journal_gap_words[gap->why]);
    seen.missing += gap->requests;
}

static void on_life(void *context, const struct journal_life *life)
{
    (void)context, (void)life;
    buf_append_u8(&seen.text, '|');
}

static const char *read_recent(const struct journal_recent *recent)
{
    buf_reset(&seen.text);
    seen.rows = seen.missing = 0;
    assert_true(journal_read(path, recent,
                             &(struct journal_visitor){on_row, on_gap, .life = on_life}, NULL));
    buf_append_u8(&seen.text, 0);
    return (const char *)seen.text.at;
}

static const char *read_all(void)
{
    return read_recent(NULL);
}

static uint64_t bytes_on_disk(void)
{
    struct folder_files files cleanup(folder_files_close);
    uint64_t bytes = 0;
    assert_int_equal(folder_files_open(&files, path), 0);
    for (uint32_t i = 0; i < files.count; i++)
        bytes += files.at[i].size;
    return bytes;
}

static int open_file(int number)
{
    char name[128];
    snprintf(name, sizeof(name), "%s/%010d.rows", path, number);
    return open(name, O_RDWR);
}

static void a_row_is_written_while_the_door_runs(void **state)
{
    (void)state;
    begin(MIB, false);
    write_done(1, 1, 2);
    while (strcmp(read_all(), "|D(open)") != 0)
        uv_run(&loop.uv, UV_RUN_ONCE);
    end();
    assert_string_equal(read_all(), "|D");
}

static void a_reset_puts_only_unread_answers_in_doubt(void **state)
{
    (void)state;
    begin(MIB, false);
    write_done(1, 10, 20);
    write_done(1, 30, 40);
    write_done(2, 30, 41);
    journal_write_reset(writer, 1, 0);
    write_done(3, 50, 60); /* two streams at once */
    write_done(3, 51, 61);
    journal_write_reset(writer, 3, 0);
    end();
    begin(MIB, false);
    write_done(1, 70, 80); /* another connection with that number */
    end();
    assert_string_equal(read_all(), "|DMDMM|D");
}

static void an_answer_has_failed_if_it_was_retried_or_never_left(void **state)
{
    (void)state;
    /* Two tries with an id, two with a token, and two calls of their own. */
    static const struct journal_row rows[] = {{.call = 1},
                                              {.call = 1},
                                              {.call = 2, .digest = 9, .token = 7},
                                              {.call = 3, .digest = 9, .token = 7},
                                              {.call = 4},
                                              {.call = 5}};
    begin(MIB, false);
    for (uint32_t i = 1; i <= 6; i++) {
        struct journal_row row = rows[i - 1];
        row.start_ns = row.end_ns = row.connection = i;
        journal_write_row(writer, &row, BYTES_NONE);
        journal_write_reset(writer, i, i == 6 ? row.start_ns : 0);
    }
    end();
    assert_string_equal(read_all(), "|UMUMMU");
}

static void a_full_journal_counts_what_it_leaves_out(void **state)
{
    (void)state;
    begin(MIB, false);
    write_large(40);
    write_done(1, 50, 60); /* it would fit */
    end();
    assert_string_equal(read_all(), "|N(full)");
    assert_int_equal(seen.rows, 15);
    assert_int_equal(seen.missing, 26);
    assert_true(bytes_on_disk() <= MIB);
}

static void a_ring_keeps_the_newest_rows(void **state)
{
    (void)state;
    begin(JOURNAL_RING_BYTES_MIN, true);
    write_large(200);
    end();
    assert_string_equal(read_all(), "|(missing)N");
    assert_int_equal(seen.rows + seen.missing, 200);
    assert_int_equal(seen.last_ns, 200);
    assert_in_range(bytes_on_disk(), 6 * MIB, 8 * MIB);
    for (int i = 0; i <= FOLDER_FILES_MAX; i++) {
        begin(JOURNAL_RING_BYTES_MIN, true);
        end();
    }
    assert_int_equal(strlen(read_all()), FOLDER_FILES_MAX);
    assert_int_equal(open_file(17), -1);
}

/* The loop does not run, so the first job never ends. */
static void a_slow_disk_costs_rows_and_not_memory(void **state)
{
    (void)state;
    begin(1024 * MIB, false);
    write_large(600);
    end();
    assert_string_equal(read_all(), "|N(missing)");
    assert_int_equal(seen.rows + seen.missing, 600);
    assert_true(bytes_on_disk() <= JOURNAL_BACKLOG_BYTES_MAX);
}

static void a_full_disk_leaves_a_gap(void **state)
{
    (void)state;
    struct rlimit before;
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){MIB, before.rlim_max}), 0);
    begin(1024 * MIB, false);
    write_done(1, 0, 0);
    write_large(20);
    write_done(2, 30, 40);
    journal_write_reset(writer, 1, 0); /* its last request may be in the gap */
    end();
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    assert_string_equal(read_all(), "|DN(missing)D");
    assert_int_equal(seen.missing, 8);
}

static void damage_is_never_silent(void **state)
{
    (void)state;
    for (int life = 0; life < 2; life++) {
        begin(MIB, false);
        write_done(1, 1, 2);
        end();
    }
    for (int number = 1; number <= 2; number++) {
        int fd = open_file(number);
        uint8_t byte;
        for (off_t at = 0; pread(fd, &byte, 1, at) == 1; at++) {
            assert_int_equal(pwrite(fd, &(uint8_t){byte ^ 0x10}, 1, at), 1);
            assert_non_null(strstr(read_all(), "(open)"));
            assert_true(seen.rows >= 1);
            assert_int_equal(pwrite(fd, &byte, 1, at), 1);
        }
        close(fd);
    }
    int fd = open_file(1);
    assert_int_equal(ftruncate(fd, lseek(fd, 0, SEEK_END) - 1), 0);
    close(fd);
    assert_string_equal(read_all(), "|D(open)|D");
}

static void a_flush_shows_every_row_or_its_gap(void **state)
{
    (void)state;
    begin(MIB, false);
    write_large(40);
    for (uint64_t mark = journal_flush(writer);
         journal_has_written(writer, mark) != JOURNAL_WRITTEN;)
        uv_run(&loop.uv, UV_RUN_ONCE);
    assert_string_equal(read_all(), "|N(full)(open)");
    assert_int_equal(seen.rows + seen.missing, 40);
    end();
}

static void a_reader_of_recent_rows_skips_older_files(void **state)
{
    atomic_bool stop = false;
    (void)state;
    for (int life = 0; life < 2; life++) {
        begin(JOURNAL_RING_BYTES_MIN, true);
        write_large(40);
        end();
    }
    assert_string_equal(read_recent(&(struct journal_recent){0, .stop = &stop}), "|N");
    for (uint64_t from_ns = 20; from_ns <= 41; from_ns++) {
        assert_string_equal(read_recent(&(struct journal_recent){from_ns, .stop = &stop}),
                            "|(missing)N");
        assert_in_range(seen.missing, from_ns - 18, from_ns - 2);
    }
    stop = true;
    read_recent(&(struct journal_recent){0, .stop = &stop});
    assert_int_equal(seen.rows, 0);
}

/* A ring on a full disk may remove all its files before it writes the next block. */
static void a_running_journal_without_a_block_has_a_gap(void **state)
{
    atomic_bool stop = false;
    (void)state;
    begin(JOURNAL_RING_BYTES_MIN, true);
    end();
    int fd = open_file(1);
    assert_int_equal(ftruncate(fd, 0), 0);
    close(fd);
    assert_non_null(strstr(read_recent(&(struct journal_recent){0, .stop = &stop}), "(missing)"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_row_is_written_while_the_door_runs),
        TEST(an_answer_has_failed_if_it_was_retried_or_never_left),
        TEST(a_reset_puts_only_unread_answers_in_doubt),
        TEST(a_full_journal_counts_what_it_leaves_out),
        TEST(a_ring_keeps_the_newest_rows),
        TEST(a_slow_disk_costs_rows_and_not_memory),
        TEST(a_full_disk_leaves_a_gap),
        TEST(a_flush_shows_every_row_or_its_gap),
        TEST(a_reader_of_recent_rows_skips_older_files),
        TEST(a_running_journal_without_a_block_has_a_gap),
        TEST(damage_is_never_silent),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
