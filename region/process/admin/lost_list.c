/* SPDX-License-Identifier: Apache-2.0 */
/* One table after the other, in pages, so that memory does not grow with the store. */

#include "region/process/admin/lost_list.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conflict/base/alloc.h"
#include "conflict/base/hex.h"
#include "region/item/item_json.h"
#include "region/item/key.h"
#include "region/process/admin/admin.h"
#include "region/process/store/store_engine.h"
#include "region/state/fetch.h"
#include "region/store/keyspace.h"
#include "region/table/description_wire.h"

enum { PAGE_ROWS = 1024, PAGE_BYTES = 4 << 20 };

struct listing {
    struct store *store;
    uint16_t region;
    const json_t *held;
    FILE *file, *sums;
    uint32_t sum_count;
    struct buf line;
    /* Of the table that is being read. */
    struct description description;
    const struct table *table;
    bool alone; /* no survivor has it */
    uint64_t writes, listed, oldest_ms;
    struct listed_partition {
        struct lost_holders holders;
        struct vv own;
        struct vv logged; /* the last log row of each epoch */
        uint64_t log_first;
    } partitions[TABLE_PARTITIONS_MAX];
};

bool lost_list_read_holders(const json_t *vectors, struct lost_holders *into)
{
    struct buf encoded cleanup(buf_deinit) = {0};
    if (json_array_size(vectors) == 0 || json_array_size(vectors) > VV_MAX)
        return false;
    for (into->count = 0; into->count < json_array_size(vectors); into->count++) {
        const json_t *hex = json_array_get(vectors, into->count);
        size_t len = json_string_length(hex);
        uint8_t *room = buf_reserve(&encoded, len / 2 + 1);
        struct bytes rest = bytes_make(room, len / 2);
        if (!hex_decode(bytes_make(json_string_value(hex), len), room) ||
            !vv_decode(&rest, &into->at[into->count]) || rest.len != 0)
            return false;
    }
    return true;
}

/* How many writes of one epoch, up to `seq`, no holder has. */
static uint64_t count_unheld(const struct lost_holders *holders, uint16_t origin, uint64_t seq)
{
    uint64_t count = UINT64_MAX;
    for (uint32_t i = 0; i < holders->count; i++) {
        uint64_t lacking = vv_count_lacking(&holders->at[i], origin, seq);
        count = lacking < count ? lacking : count;
    }
    return count;
}

/* ---- Rows ---- */

typedef bool row_taker(struct listing *listing, const struct store_row *row);

/* A taker may read the store only if a page has one row. */
static bool each_row(struct listing *listing, struct bytes prefix, uint32_t rows_max,
                     row_taker *take)
{
    struct buf begin cleanup(buf_deinit) = {0};
    struct buf end cleanup(buf_deinit) = {0};
    struct store_read read = {.range = true, .rows_max = rows_max, .bytes_max = PAGE_BYTES};
    buf_append_bytes(&begin, prefix);
    (void)key_prefix_end(prefix, &end);
    read.end = buf_view(&end);
    for (struct store_rows rows = {.more = true}; rows.more;) {
        read.begin = buf_view(&begin);
        if (listing->store->ops->read(listing->store, &read, &rows) != STORE_OK)
            return false;
        if (rows.more)
            read_pass_page(&begin, &rows);
        for (uint32_t i = 0; i < rows.count; i++)
            if (!take(listing, &rows.at[i]))
                return false;
    }
    return true;
}

static bool read_row(const struct listing *listing, struct bytes key, struct bytes *ret)
{
    struct store_rows rows;
    if (listing->store->ops->read(listing->store, &(struct store_read){.begin = key}, &rows) !=
            STORE_OK ||
        rows.count == 0)
        return false;
    *ret = rows.at[0].value;
    return true;
}

static bool list_record(struct listing *listing, const struct record *record)
{
    if (!record_is_tombstone(record) && !item_check(record->item))
        return false;
    uint64_t at_ms = hlc_ms(record->version.hlc);
    if (listing->listed++ == 0 || at_ms < listing->oldest_ms)
        listing->oldest_ms = at_ms;
    buf_reset(&listing->line);
    admin_write_lost(listing->table, record, &listing->line);
    fwrite(listing->line.at, 1, listing->line.len, listing->file);
    return true;
}

static struct listed_partition *partition_of(struct listing *listing, const struct record *record)
{
    return &listing->partitions[key_partition(record->key, listing->table->partition_count)];
}

static bool take_logged(struct listing *listing, const struct store_row *row)
{
    struct record record;
    if (!record_decode_log(row->value, &record, NULL) || record.key.len < KEYSPACE_ROW_KEY_MIN)
        return false;
    struct listed_partition *partition = partition_of(listing, &record);
    if (partition->log_first == 0)
        partition->log_first = record.version.seq;
    vv_raise(&partition->logged, listing->region, record.version.seq);
    return count_unheld(&partition->holders, record.version.origin, record.version.seq) == 0 ||
           list_record(listing, &record);
}

static bool take_item(struct listing *listing, const struct store_row *row)
{
    struct record record;
    if (row->key.len < KEYSPACE_ITEM_PREFIX + KEYSPACE_ROW_KEY_MIN ||
        !record_decode_body(row->value, &record))
        return false;
    record.key =
        bytes_make(row->key.at + KEYSPACE_ITEM_PREFIX, row->key.len - KEYSPACE_ITEM_PREFIX);
    if (listing->alone)
        return record_is_tombstone(&record) || list_record(listing, &record);
    const struct listed_partition *partition = partition_of(listing, &record);
    uint16_t origin = record.version.origin;
    uint64_t seq = record.version.seq, epoch = version_epoch(seq);
    bool logged =
        seq >= partition->log_first && seq <= vv_in_epoch(&partition->logged, origin, epoch);
    /* A write from a time when the table was strong is in no vector, here or elsewhere. */
    bool numbered = seq <= vv_in_epoch(&partition->own, origin, epoch);
    return logged || !numbered || count_unheld(&partition->holders, origin, seq) == 0 ||
           list_record(listing, &record);
}

/* ---- Tables ---- */

static bool list_log(struct listing *listing, uint32_t index, const json_t *vectors)
{
    struct buf key cleanup(buf_deinit) = {0};
    struct listed_partition *partition = &listing->partitions[index];
    struct partition_meta meta;
    struct bytes value;
    uint64_t before = listing->writes;
    if (!lost_list_read_holders(vectors, &partition->holders) ||
        !read_row(listing, keyspace_partition(&key, listing->table->number, index), &value) ||
        !partition_meta_decode(value, &meta))
        return false;
    if (meta.seq > version_epoch_base(version_epoch(meta.seq)))
        vv_raise(&meta.vv, listing->region, meta.seq);
    partition->own = meta.vv;
    partition->log_first = partition->logged.count = 0;
    for (uint32_t i = 0; i < meta.vv.count; i++)
        listing->writes +=
            count_unheld(&partition->holders, meta.vv.at[i].origin, meta.vv.at[i].seq);
    struct bytes prefix = keyspace_log(&key, listing->table->number, index, 0);
    prefix.len -= sizeof(uint64_t);
    return listing->writes == before || each_row(listing, prefix, PAGE_ROWS, take_logged);
}

static bool has_other_members(const struct listing *listing)
{
    const struct description *d = &listing->description;
    for (uint32_t i = 0; i < d->member_count; i++)
        if (d->members[i].region != listing->region && d->members[i].state != MEMBER_REMOVED)
            return true;
    return false;
}

static void print_sum(struct listing *listing)
{
    struct buf *line = &listing->line;
    buf_reset(line);
    buf_append_text(line, "{\"table\":");
    json_write_string(line, bytes_text(listing->table->name));
    buf_printf(line, ",\"%s\":%" PRIu64, listing->alone ? "items" : "listed", listing->listed);
    if (listing->alone && has_other_members(listing))
        buf_append_text(line, ",\"global\":true");
    if (!listing->alone)
        buf_printf(line, ",\"writes\":%" PRIu64, listing->writes);
    if (!listing->alone && listing->listed > 0)
        buf_printf(line, ",\"oldest_ms\":%" PRIu64, listing->oldest_ms);
    fprintf(listing->sums, "%s%.*s}", listing->sum_count++ > 0 ? "," : "", (int)line->len,
            (const char *)line->at);
}

static bool take_table(struct listing *listing, const struct store_row *row)
{
    struct buf key cleanup(buf_deinit) = {0};
    struct description *d = &listing->description;
    description_deinit(d);
    *d = (struct description){0};
    if (!description_decode(row->value, true, d))
        return false;
    hex_encode(bytes_make(d->table.group_id, TABLE_ID_LEN), &key);
    const json_t *held = json_object_getn(listing->held, (const char *)key.at, key.len);
    if (d->dropped || strong_setup_has_witness(&d->strong, listing->region) ||
        (held && (strong_setup_runs(&d->strong) || json_array_size(held) == 0)))
        return true;
    listing->alone = !held;
    listing->writes = listing->listed = 0;
    for (uint32_t i = 0; held && i < d->table.partition_count; i++)
        if (!list_log(listing, i, json_array_get(held, i)))
            return false;
    if ((listing->alone || listing->listed < listing->writes) &&
        !each_row(listing, keyspace_item(&key, d->table.number, BYTES_NONE), PAGE_ROWS, take_item))
        return false;
    if (listing->alone || listing->writes > 0)
        print_sum(listing);
    return true;
}

static bool list_store(struct listing *listing)
{
    struct buf key cleanup(buf_deinit) = {0};
    struct region_meta meta;
    struct bytes value;
    return read_row(listing, keyspace_tag(&key, KEYSPACE_META), &value) &&
           region_meta_decode(value, &meta) && meta.region == listing->region &&
           each_row(listing, keyspace_tag(&key, KEYSPACE_TABLE), 1, take_table);
}

/* ---- Files ---- */

static FILE *open_beside(const struct config *config, const char *suffix, const char *mode)
{
    char path[PATH_MAX + 1]; /* one that is cut is too long to be opened */
    snprintf(path, sizeof(path), "%s%s", config->list_lost, suffix);
    return fopen(path, mode);
}

static json_t *read_held(const struct config *config)
{
    struct stat status;
    FILE *file = open_beside(config, ".held", "re");
    if (!file)
        return NULL;
    bool fits = fstat(fileno(file), &status) == 0 && status.st_size <= LOST_LIST_HELD_BYTES_MAX;
    json_t *held = fits ? json_loadf(file, 0, NULL) : NULL;
    fclose(file);
    return held;
}

static bool close_written(FILE *file)
{
    bool good = file && fflush(file) == 0 && !ferror(file) && fsync(fileno(file)) == 0;
    return file && fclose(file) == 0 && good;
}

/* NULL, or what went wrong. */
static const char *write_files(const struct config *config, struct store *store, const json_t *held)
{
    struct listing *listing = xcalloc(1, sizeof(*listing));
    const char *problem = NULL;
    listing->store = store;
    listing->region = config->core.region;
    listing->held = held;
    listing->table = &listing->description.table;
    listing->file = open_beside(config, ".list", "we");
    listing->sums = open_beside(config, ".sums", "we");
    if (listing->file && listing->sums) {
        fputc('[', listing->sums);
        if (!list_store(listing))
            problem = "the store is not this Region's, or a row or a vector cannot be read";
        fputc(']', listing->sums);
    }
    bool closed = close_written(listing->file);
    if (!close_written(listing->sums) || !closed)
        problem = strerror(errno);
    description_deinit(&listing->description);
    buf_deinit(&listing->line);
    free(listing);
    return problem;
}

bool lost_list_run(const struct config *config, const struct log *log)
{
    char error[1024] = "the file of the survivors' positions cannot be read";
    json_t *held = read_held(config);
    struct store *store = json_is_object(held) ? store_engine_open(config, STORE_REFUSE_DAMAGE, log,
                                                                   error, sizeof(error))
                                               : NULL;
    const char *problem = store ? write_files(config, store, held) : error;
    if (problem)
        log_line(log, TRACE_ERROR, "the lost writes cannot be listed: %s", problem);
    if (store)
        store->ops->free(store);
    json_decref(held);
    return !problem;
}
