/* SPDX-License-Identifier: Apache-2.0 */
/* One job is in the pool at a time, so blocks stay in order. While it runs, `writing`, `folder`,
 * `file_ns` and the errors belong to its thread.
 *
 *      filling -> waiting -> writing -> spare -> filling */

#include "chaos/history/journal/writer.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>

#include "chaos/history/journal/block.h"
#include "chaos/history/journal/folder.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/list.h"

_Static_assert(JOURNAL_RING_BYTES_MIN / FOLDER_RING_PARTS >= BLOCK_BYTES_MAX,
               "a block fits a file");

struct queued {
    struct list link;
    struct buf block;
    bool restarts; /* the writer's files are removed before this block is written */
};

struct journal_writer {
    struct loop *loop;
    struct block_head next; /* the head of a block that would begin now */
    struct buf filling, spare;
    struct list waiting, writing; /* struct queued */
    uint64_t backlog_bytes;       /* memory of both lists */
    uint64_t room_bytes;          /* for `filling` and later blocks, without the last one */
    struct folder folder;
    uint64_t file_ns[FOLDER_FILES_MAX];   /* when each file was begun, by its number */
    struct journal_extent extent;         /* of `folder`, for the loop's thread */
    int error, last_error;                /* of any block, and of the last one */
    bool rows_refused;                    /* an error has cost rows of this life */
    uint64_t handed_count, written_count; /* blocks */
    uint64_t marked_entries;              /* that the last journal_flush covered */
    bool unwritable;                      /* last_error, for the loop's thread */
    bool restarts;                        /* for the next block that is handed over */
    uv_timer_t timer;
    uv_work_t job;
    bool busy, sealed, closed, error_printed;
};

/* ---- The job ---- */

static void write_blocks(uv_work_t *job)
{
    struct journal_writer *writer = container_of(job, struct journal_writer, job);
    list_each_of(struct queued, queued, &writer->writing) {
        block_seal(&queued->block);
        writer->last_error = queued->restarts ? folder_discard(&writer->folder) : 0;
        if (writer->last_error == 0)
            writer->last_error = folder_append(&writer->folder, buf_view(&queued->block));
        if (queued->restarts)
            writer->rows_refused = false;
        if (writer->last_error != 0) {
            writer->error = writer->last_error;
            writer->rows_refused |= queued->block.len > sizeof(struct block_head);
        }
        if (writer->folder.file_bytes == (writer->last_error == 0 ? queued->block.len : 0))
            writer->file_ns[writer->folder.last_own % FOLDER_FILES_MAX] = uv_hrtime();
    }
}

static void on_written(uv_work_t *job, int status);

static void start_job(struct journal_writer *writer)
{
    if (writer->busy || list_empty(&writer->waiting))
        return;
    writer->busy = true;
    list_append_all(&writer->writing, &writer->waiting);
    check(uv_queue_work(&writer->loop->uv, &writer->job, write_blocks, on_written) == 0);
}

static void free_if_done(struct journal_writer *writer)
{
    if (!writer->closed || writer->busy)
        return;
    folder_close(&writer->folder);
    buf_deinit(&writer->filling);
    buf_deinit(&writer->spare);
    free(writer);
}

static void on_written(uv_work_t *job, int status)
{
    struct journal_writer *writer = container_of(job, struct journal_writer, job);
    check(status == 0);
    for (struct list *link; (link = list_take(&writer->writing)) != NULL;) {
        struct queued *queued = container_of(link, struct queued, link);
        writer->backlog_bytes -= queued->block.cap;
        buf_deinit(&writer->spare);
        writer->spare = queued->block;
        writer->written_count++;
        free(queued);
    }
    writer->unwritable = writer->last_error != 0;
    writer->extent.bytes = writer->folder.own_bytes;
    if (writer->folder.ring_bytes > 0)
        writer->extent.bytes_max = writer->folder.capacity;
    writer->extent.full = writer->rows_refused;
    writer->extent.limited_by_disk =
        writer->rows_refused || writer->folder.capacity < writer->folder.ring_bytes;
    writer->extent.from_ns = writer->folder.oldest_own == 0
                                 ? 0
                                 : writer->file_ns[writer->folder.oldest_own % FOLDER_FILES_MAX];
    if (writer->error != 0 && !writer->error_printed) {
        writer->error_printed = true;
        fprintf(stderr, "tidemark: the journal can't be written, so it lacks requests: %s\n",
                strerror(writer->error));
    }
    writer->busy = false;
    start_job(writer);
    free_if_done(writer);
}

/* ---- Filling ---- */

static void hand_over(struct journal_writer *writer)
{
    if (writer->sealed)
        return;
    struct queued *queued = xmalloc(sizeof(*queued));
    *queued = (struct queued){.block = writer->filling, .restarts = writer->restarts};
    writer->restarts = false;
    writer->filling = writer->spare;
    buf_init(&writer->spare);
    writer->backlog_bytes += queued->block.cap;
    writer->room_bytes -=
        queued->block.len < writer->room_bytes ? queued->block.len : writer->room_bytes;
    writer->handed_count++;
    list_append(&writer->waiting, &queued->link);
    start_job(writer);
}

static void on_timer(uv_timer_t *timer);

static void flush(struct journal_writer *writer)
{
    if (writer->filling.len > sizeof(struct block_head) &&
        writer->backlog_bytes + writer->filling.cap <= JOURNAL_BACKLOG_BYTES_MAX)
        hand_over(writer);
    block_begin(&writer->next, &writer->filling);
    uv_timer_start(&writer->timer, on_timer, JOURNAL_DISK_POLL_MS, 0);
}

/* Flushes, and shrinks an idle ring whose disk has filled up. An empty block does that, and shows
 * readers the gap. */
static void on_timer(uv_timer_t *timer)
{
    struct journal_writer *writer = container_of(timer, struct journal_writer, timer);
    const struct folder *folder = &writer->folder;
    flush(writer);
    if (writer->busy || folder->ring_bytes == 0 || folder->bytes <= folder_measure_capacity(folder))
        return;
    hand_over(writer);
    block_begin(&writer->next, &writer->filling);
}

/* An entry was appended to `filling`, which had this length before. */
static void keep_entry(struct journal_writer *writer, size_t len_before)
{
    writer->next.entries_before++;
    if (writer->filling.len > writer->room_bytes)
        writer->next.flags |= BLOCK_AFTER_FULL;
    if (writer->next.flags & BLOCK_AFTER_FULL)
        writer->filling.len = len_before;
    else if (writer->filling.len >= BLOCK_BYTES_FULL)
        flush(writer);
    else if (len_before == sizeof(struct block_head))
        uv_timer_start(&writer->timer, on_timer, JOURNAL_FLUSH_MS, 0);
}

void journal_write_row(struct journal_writer *writer, const struct journal_row *row,
                       struct bytes tail)
{
    size_t len = writer->filling.len;
    writer->next.rows_before++;
    block_append_row(row, tail, &writer->filling);
    keep_entry(writer, len);
}

void journal_write_reset(struct journal_writer *writer, uint32_t connection, uint64_t start_ns)
{
    size_t len = writer->filling.len;
    block_append_reset(connection, start_ns, uv_hrtime(), &writer->filling);
    keep_entry(writer, len);
}

/* Only the head of a later block shows that rows were dropped, so an empty block follows. A full
 * journal gets one such block. */
uint64_t journal_flush(struct journal_writer *writer)
{
    if (writer->marked_entries >= writer->next.entries_before && !writer->unwritable)
        return writer->handed_count;
    writer->marked_entries =
        writer->next.flags & BLOCK_AFTER_FULL ? UINT64_MAX : writer->next.entries_before;
    flush(writer);
    hand_over(writer);
    block_begin(&writer->next, &writer->filling);
    return writer->handed_count;
}

enum journal_progress journal_has_written(const struct journal_writer *writer, uint64_t mark)
{
    if (writer->written_count < mark)
        return JOURNAL_WRITING;
    return writer->unwritable ? JOURNAL_UNWRITABLE : JOURNAL_WRITTEN;
}

struct journal_extent journal_get_extent(const struct journal_writer *writer)
{
    struct journal_extent extent = writer->extent;
    bool wrapped = extent.from_ns > writer->next.life.mono_ns;
    extent.from_ns = wrapped ? extent.from_ns : writer->next.life.mono_ns;
    extent.full |= wrapped || writer->next.flags & BLOCK_AFTER_FULL;
    return extent;
}

/* ---- Life ---- */

/* An empty block tells a reader that this life began. Its job also starts the pool's threads. They
 * inherit a mask that blocks all signals, or they would take those that the main thread holds back.
 */
static void write_first_block(struct journal_writer *writer)
{
    sigset_t all, before;
    sigfillset(&all);
    block_begin(&writer->next, &writer->filling);
    check(pthread_sigmask(SIG_BLOCK, &all, &before) == 0);
    hand_over(writer);
    check(pthread_sigmask(SIG_SETMASK, &before, NULL) == 0);
    block_begin(&writer->next, &writer->filling);
    uv_timer_start(&writer->timer, on_timer, JOURNAL_DISK_POLL_MS, 0);
}

struct journal_writer *journal_writer_open(struct loop *loop, const struct journal_config *config,
                                           struct buf *error)
{
    check(config->bytes_max >=
          (config->ring ? JOURNAL_RING_BYTES_MIN : 2 * sizeof(struct block_head)));
    struct journal_writer *writer = xcalloc(1, sizeof(*writer));
    int failure =
        mkdir(config->path, 0700) != 0 && errno != EEXIST
            ? errno
            : folder_open(&writer->folder, config->path, config->ring ? config->bytes_max : 0);
    if (failure != 0) {
        buf_printf(error, "the journal's directory %s can't be made: %s", config->path,
                   strerror(failure));
        free(writer);
        return NULL;
    }
    loop_refresh_time(loop);
    writer->loop = loop;
    writer->extent.bytes_max = config->bytes_max;
    writer->next.life = (struct journal_life){loop->wall_ms, loop->mono_ns};
    writer->room_bytes = config->ring ? UINT64_MAX : config->bytes_max - sizeof(struct block_head);
    list_init(&writer->waiting);
    list_init(&writer->writing);
    check(uv_timer_init(&loop->uv, &writer->timer) == 0);
    write_first_block(writer);
    return writer;
}

void journal_writer_restart(struct journal_writer *writer)
{
    check(writer->folder.ring_bytes > 0);
    loop_update_time(writer->loop);
    writer->next = (struct block_head){.life = {writer->loop->wall_ms, writer->loop->mono_ns}};
    writer->marked_entries = 0;
    writer->restarts = true;
    write_first_block(writer);
}

static void on_timer_closed(uv_handle_t *handle)
{
    struct journal_writer *writer =
        container_of((uv_timer_t *)handle, struct journal_writer, timer);
    writer->closed = true;
    free_if_done(writer);
}

uint64_t journal_seal(struct journal_writer *writer)
{
    writer->next.flags |= BLOCK_LAST;
    flush(writer);
    hand_over(writer);
    block_begin(&writer->next, &writer->filling);
    writer->sealed = true;
    return writer->handed_count;
}

void journal_writer_close(struct journal_writer *writer)
{
    journal_seal(writer);
    uv_close((uv_handle_t *)&writer->timer, on_timer_closed);
}
