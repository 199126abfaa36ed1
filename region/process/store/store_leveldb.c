/* SPDX-License-Identifier: Apache-2.0 */
/* LevelDB behind the store seam.
 *
 * A full disk needs care. When a write to its log fails, LevelDB 1.23 goes on with a log that has a
 * torn record in the middle, which a later recovery would refuse; when a compaction fails, it
 * refuses every write until it is opened anew. So after the first failure for lack of space nothing
 * more is written through that handle. It stays open for reads, which need no space, and each later
 * write first makes sure that there is room (by taking it, in a spare file), then closes the
 * database, gives the room back, and opens it again: recovery needs that room to turn its log into
 * a table. Readers wait for the swap on a lock. */

#include "region/process/store/store_leveldb.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <leveldb/c.h>

#include "conflict/base/alloc.h"
#include "conflict/base/array.h"
#include "conflict/base/check.h"
#include "region/process/base/directories.h"
#include "region/process/store/store_leveldb_upkeep.h"

enum {
    TICK_MS = 1000,
    BLOOM_BITS_PER_KEY = 10,
    BLOCK_BYTES = 8 * 1024, /* each block of an open file costs 40 bytes of heap for its index */
    OPEN_FILES_MAX = 500,
    FRESH_ROWS_MAX = 16,                  /* more are cheaper with a cursor */
    SPARE_BYTES = 1024 * 1024,            /* beyond what spare_take counts */
    INFO_LOG_BYTES_MAX = 4 * 1024 * 1024, /* see bound_bookkeeping */
    SCRATCH_KEPT_MAX = 4 * 1024 * 1024    /* a range's memory beyond this is given back */
};

struct store_leveldb {
    struct store store;
    char *directory;
    size_t write_buffer_bytes, group_bytes; /* the latter of the largest group written so far */
    size_t unchecked_bytes;                 /* the writer's: since bound_bookkeeping last looked */
    struct trace trace;

    leveldb_options_t *options;
    leveldb_cache_t *cache;
    leveldb_filterpolicy_t *filter;
    leveldb_readoptions_t *read_options, *own_read_options;
    leveldb_writeoptions_t *write_options;
    leveldb_writebatch_t *batch; /* the writer's, reused */
    bool batch_deletes;
    atomic_bool full;   /* the writer's: see the head of the file */
    struct buf refused; /* the writer's: what was refused when the disk became full */

    pthread_rwlock_t lock; /* held for reading while db is read, for writing while it is swapped */
    leveldb_t *db;
    struct upkeep *upkeep; /* its thread acts as the writer in `resize` */

    struct store_leveldb_reader reader;
};

static struct store_leveldb *self_of(struct store *store)
{
    return container_of(store, struct store_leveldb, store);
}

/* LevelDB's C API tells errors apart only by their text: "<kind>: <file>: <strerror>". */
static enum store_outcome outcome_of(const char *text)
{
    if (!text)
        return STORE_OK;
    static const int no_space[] = {ENOSPC, EDQUOT, EFBIG};
    for (size_t i = 0; i < array_len(no_space); i++) {
        char reason[128];
        if (strstr(text, strerror_r(no_space[i], reason, sizeof(reason))))
            return STORE_FULL;
    }
    return strncmp(text, "Corruption", strlen("Corruption")) == 0 ? STORE_CORRUPT : STORE_FAILED;
}

/* Takes the error text. */
static enum store_outcome outcome_take(const struct store_leveldb *self, char *text)
{
    enum store_outcome outcome = outcome_of(text);
    if (outcome == STORE_CORRUPT || outcome == STORE_FAILED)
        trace_emit(&self->trace, TRACE_ERROR, "storage: %s", text);
    leveldb_free(text);
    return outcome;
}

static void free_text(char **text)
{
    free(*text);
}

/* ---- Reading ---- */

static const leveldb_readoptions_t *options_of(const struct store_leveldb *self,
                                               const struct store_leveldb_reader *reader)
{
    return reader == &self->reader ? self->own_read_options : self->read_options;
}

static enum store_outcome read_one(struct store_leveldb *self, struct store_leveldb_reader *reader,
                                   struct bytes key, struct store_rows *ret)
{
    char *error = NULL;
    size_t len = 0;
    if (!upkeep_rules_out(self->upkeep, key))
        reader->value = leveldb_get(self->db, options_of(self, reader), (const char *)key.at,
                                    key.len, &len, &error);
    if (error)
        return outcome_take(self, error);
    buf_append_bytes(&reader->scratch, key);
    reader->rows[0] =
        (struct store_row){buf_view(&reader->scratch), bytes_make(reader->value, len)};
    *ret = (struct store_rows){.at = reader->rows, .count = reader->value ? 1 : 0};
    return STORE_OK;
}

/* The row under the cursor, unless the range ends before it. */
static bool range_row(const leveldb_iterator_t *cursor, const struct store_read *read,
                      struct store_row *ret)
{
    if (!leveldb_iter_valid(cursor))
        return false;
    ret->key.at = (const uint8_t *)leveldb_iter_key(cursor, &ret->key.len);
    if (read->reverse ? bytes_compare(ret->key, read->begin) < 0
                      : bytes_compare(ret->key, read->end) >= 0)
        return false;
    ret->value.at = (const uint8_t *)leveldb_iter_value(cursor, &ret->value.len);
    return true;
}

/* Whether no key lies between this one and the range's end. */
static bool is_highest_key(const struct store_read *read, struct bytes key)
{
    return read->end.len == key.len + 1 && read->end.at[key.len] == 0 &&
           bytes_starts_with(read->end, key);
}

/* Each move of a cursor passes all deletion markers up to the next row, even outside the range. So
 * a cursor begins and ends on the range's own outermost keys, if these have rows. */
static void range_seek(leveldb_iterator_t *cursor, const struct store_read *read)
{
    if (!read->reverse) {
        leveldb_iter_seek(cursor, (const char *)read->begin.at, read->begin.len);
        return;
    }
    struct bytes key = read->end;
    if (key.at[key.len - 1] == 0) /* the range has a highest key */
        key.len--;
    leveldb_iter_seek(cursor, (const char *)key.at, key.len);
    if (!leveldb_iter_valid(cursor)) {
        leveldb_iter_seek_to_last(cursor);
        return;
    }
    key.at = (const uint8_t *)leveldb_iter_key(cursor, &key.len);
    if (!is_highest_key(read, key))
        leveldb_iter_prev(cursor);
}

static uint64_t thread_time_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

/* Opens a cursor. The quickest of a reader's first openings is its unit of time. */
static leveldb_iterator_t *open_cursor(struct store_leveldb *self,
                                       struct store_leveldb_reader *reader, uint64_t began_ns)
{
    enum { TIMED_MAX = 256 };
    leveldb_iterator_t *cursor = leveldb_create_iterator(self->db, options_of(self, reader));
    if (reader->timed_count == TIMED_MAX)
        return cursor;
    uint64_t ns = thread_time_ns() - began_ns;
    if (reader->timed_count++ == 0 || ns < reader->unit_ns)
        reader->unit_ns = ns;
    return cursor;
}

/* Estimates the time that went into deletion markers, which LevelDB does not count. The allowance
 * is in the reader's units, so that a slow or emulated machine does not stall on every read. */
static uint32_t stall_us(const struct store_leveldb_reader *reader, uint64_t began_ns,
                         uint64_t row_count)
{
    enum { UNITS_PER_SEEK = 24, UNITS_PER_ROW = 4, BYTES_PER_UNIT = 256 };
    uint64_t units =
        UNITS_PER_SEEK + row_count * UNITS_PER_ROW + reader->scratch.len / BYTES_PER_UNIT;
    uint64_t due_ns = began_ns + units * reader->unit_ns, now_ns = thread_time_ns();
    return now_ns > due_ns ? (uint32_t)((now_ns - due_ns) / 1000) : 0;
}

/* Paces bulk work to the compaction. LevelDB compacts from 4 files in level 0, and at 12 it stops
 * all writes, often for seconds. Each file in between halves the pace. */
static uint32_t pause_us(const struct store_leveldb *self, size_t bytes)
{
    enum { FILES_MIN = 5, FILES_MAX = 10, BYTES_PER_US = 32 };
    char *text = leveldb_property_value(self->db, "leveldb.num-files-at-level0");
    unsigned long files = strtoul(text, NULL, 10);
    leveldb_free(text);
    if (files < FILES_MIN)
        return 0;
    return (uint32_t)(bytes / BYTES_PER_US)
           << ((files < FILES_MAX ? files : FILES_MAX) - FILES_MIN);
}

/* Copies the row behind the others; the addresses are set when all are there and scratch stands
 * still. */
static void range_keep(struct store_leveldb_reader *reader, uint32_t index,
                       const struct store_row *row)
{
    reader->rows = array_grow(reader->rows, index, &reader->rows_cap, sizeof(*reader->rows));
    buf_append_bytes(&reader->scratch, row->key);
    buf_append_bytes(&reader->scratch, row->value);
    reader->rows[index] = (struct store_row){{NULL, row->key.len}, {NULL, row->value.len}};
}

static struct store_rows range_rows(struct store_leveldb_reader *reader, uint32_t count, bool more)
{
    const uint8_t *at = reader->scratch.at;
    for (uint32_t i = 0; i < count; i++) {
        reader->rows[i].key.at = at;
        at += reader->rows[i].key.len;
        reader->rows[i].value.at = at;
        at += reader->rows[i].value.len;
    }
    return (struct store_rows){.at = reader->rows, .count = count, .more = more};
}

/* A cursor seeks in the files of every level, but a lookup of a fresh row ends in memory. False:
 * the rows are not as expected. */
static bool read_fresh(struct store_leveldb *self, struct store_leveldb_reader *reader,
                       const struct store_read *read, struct store_rows *ret)
{
    struct buf key cleanup(buf_deinit) = {0};
    buf_append_bytes(&key, read->begin);
    check(key.len >= sizeof(uint64_t));
    uint8_t *number = key.at + key.len - sizeof(uint64_t);
    for (uint32_t i = 0; i < read->rows_max; i++, be64_encode(number, be64_decode(number) + 1)) {
        char *error = NULL, *value = NULL;
        size_t len = 0;
        if (reader->scratch.len < read->bytes_max && bytes_compare(buf_view(&key), read->end) < 0)
            value = leveldb_get(self->db, options_of(self, reader), (const char *)key.at, key.len,
                                &len, &error);
        leveldb_free(error);
        if (!value) {
            buf_reset(&reader->scratch);
            return false;
        }
        range_keep(reader, i, &(struct store_row){buf_view(&key), bytes_make(value, len)});
        leveldb_free(value);
    }
    *ret = range_rows(reader, read->rows_max, true);
    return true;
}

static enum store_outcome read_range(struct store_leveldb *self,
                                     struct store_leveldb_reader *reader,
                                     const struct store_read *read, struct store_rows *ret)
{
    check(read->rows_max > 0);
    check(read->bytes_max > 0);
    if (read->fresh && read->exact && read->rows_max <= FRESH_ROWS_MAX &&
        read_fresh(self, reader, read, ret))
        return STORE_OK;
    if (bytes_compare(read->begin, read->end) >= 0) {
        *ret = range_rows(reader, 0, false);
        return STORE_OK;
    }
    if (is_highest_key(read, read->begin) && !(read->exact && read->rows_max == 1))
        return read_one(self, reader, read->begin, ret);
    uint64_t began_ns = thread_time_ns();
    leveldb_iterator_t *cursor = open_cursor(self, reader, began_ns);
    range_seek(cursor, read);
    uint32_t count = 0;
    struct store_row row;
    bool found = range_row(cursor, read, &row);
    while (found && count < read->rows_max && reader->scratch.len < read->bytes_max) {
        range_keep(reader, count++, &row);
        if (read->exact && count == read->rows_max)
            break;
        if (read->reverse ? bytes_equal(row.key, read->begin) : is_highest_key(read, row.key)) {
            found = false;
            break;
        }
        if (read->reverse)
            leveldb_iter_prev(cursor);
        else
            leveldb_iter_next(cursor);
        found = range_row(cursor, read, &row);
    }
    char *error = NULL;
    leveldb_iter_get_error(cursor, &error);
    leveldb_iter_destroy(cursor);
    if (error)
        return outcome_take(self, error);

    *ret = range_rows(reader, count, found);
    ret->stall_us = stall_us(reader, began_ns, count);
    ret->pause_us = read->bulk ? pause_us(self, reader->scratch.len) : 0;
    return STORE_OK;
}

static void forget_last_read(struct store_leveldb_reader *reader)
{
    leveldb_free(reader->value);
    reader->value = NULL;
    if (reader->scratch.cap > SCRATCH_KEPT_MAX)
        buf_deinit(&reader->scratch);
    buf_reset(&reader->scratch);
}

enum store_outcome store_leveldb_read(struct store *store, struct store_leveldb_reader *reader,
                                      const struct store_read *read, struct store_rows *ret)
{
    struct store_leveldb *self = self_of(store);
    forget_last_read(reader);
    reader->rows = array_grow(reader->rows, 0, &reader->rows_cap, sizeof(*reader->rows));
    pthread_rwlock_rdlock(&self->lock);
    enum store_outcome outcome = read->range ? read_range(self, reader, read, ret)
                                             : read_one(self, reader, read->begin, ret);
    pthread_rwlock_unlock(&self->lock);
    return outcome;
}

static enum store_outcome leveldb_read(struct store *store, const struct store_read *read,
                                       struct store_rows *ret)
{
    return store_leveldb_read(store, &self_of(store)->reader, read, ret);
}

void store_leveldb_reader_deinit(struct store_leveldb_reader *reader)
{
    leveldb_free(reader->value);
    buf_deinit(&reader->scratch);
    free(reader->rows);
}

/* ---- Writing ---- */

/* Whether the database holds what the batch leaves behind. A batch is written whole or not at all,
 * so after a failure this tells which. Only the last operation on a key counts. */
static bool batch_is_there(struct store_leveldb *self, struct bytes batch)
{
    enum store_operation operation;
    struct bytes rest = batch, key, value;
    while (store_batch_take(&rest, &operation, &key, &value)) {
        enum store_operation later;
        struct bytes ahead = rest, later_key, later_value;
        bool superseded = false;
        while (!superseded && store_batch_take(&ahead, &later, &later_key, &later_value))
            superseded = bytes_equal(key, later_key);
        if (superseded)
            continue;
        char *error = NULL;
        size_t len = 0;
        char *found =
            leveldb_get(self->db, self->read_options, (const char *)key.at, key.len, &len, &error);
        bool there = operation != STORE_DELETE ? found && bytes_equal(bytes_make(found, len), value)
                                               : !found;
        leveldb_free(found);
        if (error || !there) {
            leveldb_free(error);
            return false;
        }
    }
    return true;
}

static char *spare_path(const struct store_leveldb *self)
{
    struct buf path = {0};
    buf_printf(&path, "%s/spare", self->directory);
    buf_append_u8(&path, 0);
    return (char *)path.at;
}

/* Takes the room of a recovery, which may write out two buffers, each too large by a group. */
static bool spare_take(const struct store_leveldb *self)
{
    char *path cleanup(free_text) = spare_path(self);
    int file = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
    if (file < 0)
        return false;
    size_t bytes = 2 * (self->write_buffer_bytes + self->group_bytes) + SPARE_BYTES;
    bool taken = posix_fallocate(file, 0, (off_t)bytes) == 0;
    close(file);
    if (!taken)
        unlink(path);
    return taken;
}

static void spare_give_back(const struct store_leveldb *self)
{
    char *path cleanup(free_text) = spare_path(self);
    unlink(path);
}

/* Opens the database anew if there is room for it. */
static enum store_outcome reopen(struct store_leveldb *self)
{
    if (!spare_take(self))
        return STORE_FULL;
    char *error = NULL;
    pthread_rwlock_wrlock(&self->lock);
    leveldb_close(self->db);
    spare_give_back(self);
    self->db = leveldb_open(self->options, self->directory, &error);
    pthread_rwlock_unlock(&self->lock);
    if (error) {
        /* Somebody else took the room in between. There is no database to read from any more: only
         * a restart helps, once there is space. */
        trace_emit(&self->trace, TRACE_ERROR, "storage: the database cannot be opened again: %s",
                   error);
        check(self->db != NULL);
    }
    self->full = false;
    return STORE_OK;
}

/* Any compaction first turns the log into a table file. No key lies in this one's range. */
static void leveldb_flush(struct store *store)
{
    struct store_leveldb *self = self_of(store);
    pthread_rwlock_rdlock(&self->lock);
    if (!self->full)
        leveldb_compact_range(self->db, "", 0, "", 0);
    pthread_rwlock_unlock(&self->lock);
}

/* Reopens a sound database with this write buffer. It flushes first, so that readers need not wait
 * for a recovery. False: the disk has no room for it. */
static bool resize(void *context, size_t write_buffer_bytes)
{
    struct store_leveldb *self = context;
    if (self->full)
        return false;
    leveldb_flush(&self->store);
    leveldb_options_set_write_buffer_size(self->options, write_buffer_bytes);
    bool reopened = reopen(self) == STORE_OK;
    if (reopened)
        self->write_buffer_bytes = write_buffer_bytes;
    leveldb_options_set_write_buffer_size(self->options, self->write_buffer_bytes);
    return reopened;
}

/* Each compaction adds to LevelDB's files LOG and MANIFEST, and only an opening begins them anew.
 * Without room for a recovery, the next look tries again. */
static void bound_bookkeeping(struct store_leveldb *self, size_t written_bytes)
{
    self->unchecked_bytes += written_bytes;
    if (self->unchecked_bytes < self->write_buffer_bytes || upkeep_is_busy(self->upkeep))
        return;
    self->unchecked_bytes = 0;
    char path[PATH_MAX];
    struct stat log;
    snprintf(path, sizeof(path), "%s/LOG", self->directory);
    if (stat(path, &log) == 0 && log.st_size >= INFO_LOG_BYTES_MAX)
        (void)resize(self, self->write_buffer_bytes);
}

static void batch_put(struct store_leveldb *self, struct bytes key, struct bytes value)
{
    leveldb_writebatch_put(self->batch, (const char *)key.at, key.len, (const char *)value.at,
                           value.len);
}

/* Rows of STORE_REPLACE wait here until the end of the group, so that of the counters that every
 * write brings along only the last is written. */
struct replaced {
    uint32_t count;
    struct {
        struct bytes key, value;
    } at[64];
};

static uint32_t replaced_find(const struct replaced *replaced, struct bytes key)
{
    uint32_t i = 0;
    while (i < replaced->count && !bytes_equal(replaced->at[i].key, key))
        i++;
    return i;
}

static void batch_replace(struct store_leveldb *self, struct replaced *replaced, struct bytes key,
                          struct bytes value)
{
    uint32_t i = replaced_find(replaced, key);
    if (i == array_len(replaced->at)) {
        batch_put(self, key, value); /* more than fit: no harm, they are written in order */
        return;
    }
    replaced->at[i].key = key;
    replaced->at[i].value = value;
    if (i == replaced->count)
        replaced->count++;
}

static void batch_delete(struct store_leveldb *self, struct replaced *replaced, struct bytes key)
{
    uint32_t i = replaced_find(replaced, key);
    if (i < replaced->count)
        replaced->at[i] = replaced->at[--replaced->count];
    self->batch_deletes = true;
    leveldb_writebatch_delete(self->batch, (const char *)key.at, key.len);
}

static enum store_outcome write_batch(struct store_leveldb *self, struct bytes batch, bool sync)
{
    leveldb_writebatch_clear(self->batch);
    self->batch_deletes = false;
    struct replaced replaced = {.count = 0};
    enum store_operation operation;
    struct bytes rest = batch, key, value;
    while (store_batch_take(&rest, &operation, &key, &value)) {
        switch (operation) {
        case STORE_PUT:
            batch_put(self, key, value);
            break;
        case STORE_REPLACE:
            batch_replace(self, &replaced, key, value);
            break;
        case STORE_DELETE:
            batch_delete(self, &replaced, key);
            break;
        }
    }
    for (uint32_t i = 0; i < replaced.count; i++)
        batch_put(self, replaced.at[i].key, replaced.at[i].value);
    check(rest.len == 0);
    char *error = NULL;
    leveldb_writeoptions_set_sync(self->write_options, sync);
    leveldb_write(self->db, self->write_options, self->batch, &error);
    return outcome_take(self, error);
}

/* The first write after the disk was full. */
static enum store_outcome recover(struct store_leveldb *self)
{
    enum store_outcome outcome = reopen(self);
    if (outcome != STORE_OK)
        return outcome;
    trace_emit(&self->trace, TRACE_INFO, "storage: there is space again");
    /* A file system that reports a full disk only in fsync may leave a whole record in the log, and
     * the recovery brings back what its writer was told is not there. A restart believes only the
     * disk. */
    bool came_back = self->refused.len > 0 && batch_is_there(self, buf_view(&self->refused));
    check(!came_back);
    buf_deinit(&self->refused);
    return STORE_OK;
}

static enum store_outcome write_group(struct store_leveldb *self, struct bytes batch, bool sync)
{
    enum store_outcome outcome = self->full ? recover(self) : STORE_OK;
    if (outcome != STORE_OK)
        return outcome;
    self->group_bytes = batch.len > self->group_bytes ? batch.len : self->group_bytes;
    outcome = write_batch(self, batch, sync);
    if (outcome == STORE_OK)
        bound_bookkeeping(self, batch.len);
    if (outcome != STORE_FULL)
        return outcome;
    self->full = true;
    trace_emit(&self->trace, TRACE_WARN,
               "storage: no space left: writes are refused until there is some again");
    if (sync)
        buf_append_bytes(&self->refused, batch);
    return STORE_FULL;
}

static enum store_outcome leveldb_write_all(struct store *store, struct bytes batch, bool sync)
{
    struct store_leveldb *self = self_of(store);
    upkeep_begin_write(self->upkeep, batch);
    enum store_outcome outcome = write_group(self, batch, sync);
    upkeep_end_write(self->upkeep, self->batch_deletes);
    return outcome;
}

/* ---- Life ---- */

static void leveldb_release(struct store *store)
{
    struct store_leveldb *self = self_of(store);
    store_leveldb_reader_deinit(&self->reader);
    if (self->upkeep)
        upkeep_free(self->upkeep);
    if (self->db)
        leveldb_close(self->db);
    leveldb_writebatch_destroy(self->batch);
    leveldb_writeoptions_destroy(self->write_options);
    leveldb_readoptions_destroy(self->read_options);
    leveldb_readoptions_destroy(self->own_read_options);
    leveldb_options_destroy(self->options);
    leveldb_filterpolicy_destroy(self->filter);
    leveldb_cache_destroy(self->cache);
    pthread_rwlock_destroy(&self->lock);
    buf_deinit(&self->refused);
    free(self->directory);
    free(self);
}

static const struct store_ops leveldb_ops = {leveldb_read, leveldb_write_all, leveldb_release,
                                             leveldb_flush};

static void set_options(struct store_leveldb *self, const struct store_leveldb_config *config)
{
    self->cache = leveldb_cache_create_lru(config->cache_bytes);
    self->filter = leveldb_filterpolicy_create_bloom(BLOOM_BITS_PER_KEY);
    self->options = leveldb_options_create();
    leveldb_options_set_create_if_missing(self->options, 1);
    leveldb_options_set_paranoid_checks(self->options, 1);
    leveldb_options_set_filter_policy(self->options, self->filter);
    leveldb_options_set_cache(self->options, self->cache);
    leveldb_options_set_write_buffer_size(self->options, config->write_buffer_bytes);
    leveldb_options_set_block_size(self->options, BLOCK_BYTES);
    leveldb_options_set_max_open_files(
        self->options, OPEN_FILES_MAX / (config->shares > 0 ? (int)config->shares : 1));
    leveldb_options_set_compression(self->options, leveldb_snappy_compression);
    self->read_options = leveldb_readoptions_create();
    leveldb_readoptions_set_verify_checksums(self->read_options, 1);
    self->own_read_options = leveldb_readoptions_create();
    leveldb_readoptions_set_verify_checksums(self->own_read_options, 1);
    leveldb_readoptions_set_fill_cache(self->own_read_options, config->shares == 0);
    self->write_options = leveldb_writeoptions_create();
    self->batch = leveldb_writebatch_create();
}

/* LevelDB's words, and ours where there is more to say. */
static void explain(const char *directory, const char *text, char *error, size_t error_len)
{
    if (strstr(text, "/LOCK") && strstr(text, "Resource temporarily unavailable"))
        snprintf(error, error_len, "data directory %s is in use by another process", directory);
    else if (strstr(text, "/LOCK") && strstr(text, "already held"))
        snprintf(error, error_len, "data directory %s is in use by this process", directory);
    else if (outcome_of(text) == STORE_CORRUPT)
        snprintf(error, error_len, "%s: %s", directory, text);
    else
        snprintf(error, error_len, "cannot open data directory %s: %s", directory, text);
}

struct store *store_leveldb_open(const struct store_leveldb_config *config, char *error,
                                 size_t error_len, bool *ret_damaged)
{
    *ret_damaged = false;
    if (!directories_make(config->directory, error, error_len))
        return NULL;
    struct store_leveldb *self = xcalloc(1, sizeof(*self));
    self->store.ops = &leveldb_ops;
    self->directory = xstrdup(config->directory);
    self->write_buffer_bytes = config->write_buffer_bytes;
    self->trace = config->trace;
    pthread_rwlock_init(&self->lock, NULL);
    set_options(self, config);

    spare_give_back(self); /* a crash may have left it */
    char *text = NULL;
    self->db = leveldb_open(self->options, self->directory, &text);
    if (text) {
        explain(self->directory, text, error, error_len);
        *ret_damaged = outcome_of(text) == STORE_CORRUPT;
        leveldb_free(text);
        leveldb_release(&self->store);
        return NULL;
    }
    self->upkeep = upkeep_new(
        &(struct upkeep_config){.db = &self->db,
                                .lock = &self->lock,
                                .full = &self->full,
                                .write_buffer_bytes = config->write_buffer_bytes,
                                .bulk_buffer_bytes = config->bulk_buffer_bytes,
                                .tick_ms = config->tick_ms > 0 ? config->tick_ms : TICK_MS,
                                .resize = resize,
                                .context = self});
    return &self->store;
}
