/* SPDX-License-Identifier: Apache-2.0 */
/* A reset comes later in the journal than the responses that it puts in doubt. So the files are
 * walked three times: to find the resets, to find the last request before each, and to visit. */

#include "chaos/history/journal/reader.h"

#include <errno.h>
#include <unistd.h>
#include <uthash.h>

#include "chaos/history/journal/block.h"
#include "chaos/history/journal/folder.h"
#include "conflict/base/alloc.h"
#include "conflict/base/hash.h"

struct reset {
    UT_hash_handle hh;
    struct reset_key {
        uint64_t connection; /* with the life */
        uint64_t start_ns;   /* of the one request that it is about; else 0 */
    } key;
    uint64_t at_ns;
    uint64_t gaps;     /* before it in the journal */
    uint64_t heard_ns; /* start of the connection's last request */
};

/* A call with a try whose connection was reset. */
struct reset_call {
    UT_hash_handle hh;
    uint64_t id;
    uint64_t last_ns; /* start of its last try */
};

/* Where a walk is. */
struct place {
    struct block_head expected; /* of the next block; its flags are those of the last one */
    uint64_t lives, gaps;
    uint32_t file;
    uint64_t offset;
};

struct journal_reading {
    struct folder_files files;
    const struct journal_recent *recent; /* NULL: all rows are wanted */
    struct buf block;
    uint32_t first_file;
    struct place place;
    const struct journal_visitor *visitor; /* NULL but in the last walk */
    struct reset *resets;                  /* uthash */
    struct reset_call *calls;              /* uthash */
    struct arena reset_arena, tail_arena;
};

/* ---- Walking ---- */

static void tell_gap(const struct journal_reading *reading, enum journal_gap_why why,
                     uint64_t requests)
{
    if (reading->visitor != NULL)
        reading->visitor->gap(reading->visitor->context, &(struct journal_gap){why, requests});
}

static void end_life(const struct journal_reading *reading)
{
    if (!(reading->place.expected.flags & BLOCK_LAST))
        tell_gap(reading, JOURNAL_GAP_OPEN, 0);
}

/* False: the block is a copy of one that was read. */
static bool enter_block(struct journal_reading *reading, const struct block_head *head)
{
    struct place *place = &reading->place;
    struct block_head *expected = &place->expected;
    if (place->lives == 0 || memcmp(&head->life, &expected->life, sizeof(head->life)) != 0) {
        if (place->lives++ > 0)
            end_life(reading);
        *expected = (struct block_head){0};
        if (reading->visitor != NULL && reading->visitor->life != NULL)
            reading->visitor->life(reading->visitor->context, &head->life);
    }
    if (head->entries_before < expected->entries_before ||
        head->rows_before < expected->rows_before)
        return false;
    if (head->entries_before > expected->entries_before) {
        place->gaps++;
        tell_gap(reading, head->flags & BLOCK_AFTER_FULL ? JOURNAL_GAP_FULL : JOURNAL_GAP_MISSING,
                 head->rows_before - expected->rows_before);
    }
    *expected = *head;
    return true;
}

static bool read_block(const struct folder_file *file, uint64_t offset, struct buf *to,
                       struct block_head *ret)
{
    if (pread(file->fd, ret, sizeof(*ret), (off_t)offset) != sizeof(*ret) ||
        ret->len > BLOCK_BYTES_MAX || ret->len > file->size - offset)
        return false;
    uint8_t *at = buf_reserve(to, ret->len);
    return pread(file->fd, at, ret->len, (off_t)offset) == ret->len &&
           block_check(bytes_make(at, ret->len));
}

static void end_file(struct journal_reading *reading)
{
    struct place *place = &reading->place;
    /* A life begins with a file. Without its first block, nothing else would tell of it. */
    if (place->offset == 0 && (place->lives == 0 || (place->expected.flags & BLOCK_LAST)))
        tell_gap(reading, JOURNAL_GAP_OPEN, 0);
    /* Later walks see the same, whatever is written meanwhile. */
    reading->files.at[place->file++].size = place->offset;
    place->offset = 0;
}

/* False: the walk is over. */
static bool walk_block(struct journal_reading *reading,
                       void (*take)(struct journal_reading *, struct block_entry *))
{
    struct place *place = &reading->place;
    struct block_head head;
    if (place->file == reading->files.count) {
        if (reading->recent != NULL && place->lives == 0) /* the ring has just removed all blocks */
            tell_gap(reading, JOURNAL_GAP_MISSING, 0);
        end_life(reading);
        return false;
    }
    if (!read_block(&reading->files.at[place->file], place->offset, &reading->block, &head) ||
        (reading->recent != NULL && *reading->recent->stop)) {
        end_file(reading);
        return true;
    }
    place->offset += head.len;
    if (!enter_block(reading, &head))
        return true;
    struct bytes rest = bytes_make(reading->block.at + sizeof(head), head.len - sizeof(head));
    for (struct block_entry entry; block_take_entry(&rest, &entry);) {
        place->expected.entries_before++;
        place->expected.rows_before += !entry.reset;
        take(reading, &entry);
    }
    return true;
}

/* Ends where it has begun. */
static void walk(struct journal_reading *reading,
                 void (*take)(struct journal_reading *, struct block_entry *))
{
    const struct place first = reading->place;
    while (walk_block(reading, take))
        continue;
    reading->place = first;
}

/* The last file that begins with a row which is too early, or else the first of the last life. */
static uint32_t find_first_file(struct journal_reading *reading)
{
    struct journal_life last = {0};
    for (uint32_t i = reading->files.count; i-- > 0;) {
        struct block_head head;
        struct block_entry entry;
        if (!read_block(&reading->files.at[i], 0, &reading->block, &head))
            continue;
        if (last.mono_ns != 0 && memcmp(&head.life, &last, sizeof(last)) != 0)
            return i + 1;
        last = head.life;
        struct bytes rest = bytes_make(reading->block.at + sizeof(head), head.len - sizeof(head));
        if (block_take_entry(&rest, &entry) && !entry.reset &&
            entry.row.end_ns < reading->recent->from_ns)
            return i;
    }
    return 0;
}

/* ---- The four walks ---- */

static struct reset_key key_of(const struct journal_reading *reading, const struct journal_row *row,
                               uint64_t start_ns)
{
    return (struct reset_key){reading->place.lives << 32 | row->connection, start_ns};
}

/* Hashes a key faster than uthash would, because each walk looks up every row. */
static unsigned hash_of(struct reset_key key)
{
    return (unsigned)XXH3_64bits(&key, sizeof(key));
}

static struct reset *find_reset(const struct journal_reading *reading, struct reset_key key)
{
    struct reset *reset;
    unsigned hash = hash_of(key);
    HASH_FIND_BYHASHVALUE(hh, reading->resets, &key, sizeof(key), hash, reset);
    return reset;
}

static void note_reset(struct journal_reading *reading, struct block_entry *entry)
{
    const struct reset_key key = key_of(reading, &entry->row, entry->row.start_ns);
    if (!entry->reset || find_reset(reading, key) != NULL)
        return;
    struct reset *reset = arena_new(&reading->reset_arena, struct reset);
    reset->key = key;
    reset->at_ns = entry->row.end_ns;
    reset->gaps = reading->place.gaps;
    HASH_ADD_BYHASHVALUE(hh, reading->resets, key, sizeof(reset->key), hash_of(key), reset);
}

static void note_request(struct journal_reading *reading, struct block_entry *entry)
{
    struct reset *reset = find_reset(reading, key_of(reading, &entry->row, 0));
    if (reset != NULL && entry->row.start_ns > reset->heard_ns)
        reset->heard_ns = entry->row.start_ns;
}

/* Finds the reset that followed the row's response before any further request. A gap between the
 * two may hide later requests: then the reset says nothing of the row. */
static const struct reset *find_next_reset(const struct journal_reading *reading,
                                           const struct journal_row *row)
{
    const struct reset *reset = find_reset(reading, key_of(reading, row, 0));
    if (reset == NULL || reset->gaps != reading->place.gaps ||
        (row->start_ns < reset->heard_ns && row->end_ns <= reset->heard_ns))
        return NULL;
    return reset;
}

/* The same in all tries of a call; 0: it has neither a token nor an invocation id. */
static uint64_t call_id(const struct journal_row *row)
{
    return row->token != 0 ? (uint64_t)row->digest << 32 | row->token : row->call;
}

static struct reset_call *find_call(const struct journal_reading *reading, uint64_t id)
{
    struct reset_call *call;
    HASH_FIND(hh, reading->calls, &id, sizeof(id), call);
    return call;
}

static void note_try(struct journal_reading *reading, struct block_entry *entry)
{
    const struct journal_row *row = &entry->row;
    if (entry->reset || call_id(row) == 0)
        return;
    struct reset_call *call = find_call(reading, call_id(row));
    if (call == NULL && find_next_reset(reading, row) != NULL) {
        call = arena_new(&reading->reset_arena, struct reset_call);
        call->id = call_id(row);
        HASH_ADD(hh, reading->calls, id, sizeof(call->id), call);
    }
    if (call != NULL && row->start_ns > call->last_ns)
        call->last_ns = row->start_ns;
}

/* A response has failed if it never left whole, or if a reset and then a retry followed it. */
static void apply_reset(const struct journal_reading *reading, struct journal_row *row)
{
    bool unsent = row->start_ns != 0 && find_reset(reading, key_of(reading, row, row->start_ns));
    const struct reset *reset = find_next_reset(reading, row);
    if (row->left_ns != 0 || (!unsent && reset == NULL))
        return;
    const struct reset_call *call = find_call(reading, call_id(row));
    if (unsent)
        row->left_ns = row->end_ns;
    else if (call != NULL && call->last_ns > row->start_ns)
        row->left_ns = reset->at_ns;
    else
        row->reset_ns = reset->at_ns;
    if (row->outcome == JOURNAL_DONE && row->left_ns != 0)
        row->outcome = JOURNAL_UNTOLD;
}

static void visit(struct journal_reading *reading, struct block_entry *entry)
{
    struct tail tail = {0};
    if (entry->reset)
        return;
    arena_reset(&reading->tail_arena);
    bool wanted = reading->recent == NULL || entry->row.end_ns >= reading->recent->from_ns;
    if (wanted && entry->tail.len > 0 && !tail_decode(entry->tail, &reading->tail_arena, &tail)) {
        tell_gap(reading, JOURNAL_GAP_MISSING, 1);
        return;
    }
    apply_reset(reading, &entry->row);
    reading->visitor->row(reading->visitor->context, &entry->row, &tail);
}

struct journal_reading *journal_reading_open(const char *path, const struct journal_recent *recent,
                                             struct buf *error)
{
    struct journal_reading *reading = xcalloc(1, sizeof(*reading));
    reading->recent = recent;
    int failure = folder_files_open(&reading->files, path);
    if (failure == 0 && recent != NULL && reading->files.count == 0)
        failure = ENOENT; /* a door that runs has written a file */
    if (failure != 0) {
        buf_printf(error, "%s: cannot be read: %s\n", path, strerror(failure));
        journal_reading_free(reading);
        return NULL;
    }
    reading->place.file = reading->first_file = recent == NULL ? 0 : find_first_file(reading);
    walk(reading, note_reset);
    if (reading->resets != NULL) {
        walk(reading, note_request);
        walk(reading, note_try);
    }
    return reading;
}

bool journal_reading_step(struct journal_reading *reading, const struct journal_visitor *visitor)
{
    uint64_t bytes = 1, done = 1 + reading->place.offset;
    for (uint32_t i = 0; i < reading->files.count; i++) {
        bytes += reading->files.at[i].size;
        done += i < reading->place.file ? reading->files.at[i].size : 0;
    }
    if (reading->recent != NULL && reading->recent->passes != NULL)
        reading->recent->passes->percent = (unsigned)(100 * done / bytes);
    reading->visitor = visitor;
    return walk_block(reading, visit);
}

void journal_reading_free(struct journal_reading *reading)
{
    if (reading == NULL)
        return;
    HASH_CLEAR(hh, reading->resets);
    HASH_CLEAR(hh, reading->calls);
    arena_deinit(&reading->reset_arena);
    arena_deinit(&reading->tail_arena);
    buf_deinit(&reading->block);
    folder_files_close(&reading->files);
    free(reading);
}

bool journal_read(const char *path, const struct journal_recent *recent,
                  const struct journal_visitor *visitor, struct buf *error)
{
    struct journal_reading *reading = journal_reading_open(path, recent, error);
    if (reading == NULL)
        return false;
    do {
        reading->place = (struct place){.file = reading->first_file};
        if (recent != NULL && recent->passes != NULL)
            recent->passes->begun++;
        while (journal_reading_step(reading, visitor))
            continue;
    } while (visitor->again != NULL && visitor->again(visitor->context));
    journal_reading_free(reading);
    return true;
}
