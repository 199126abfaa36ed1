/* SPDX-License-Identifier: Apache-2.0 */
/* The ledger's rows of lost writes.
 *
 *   value    format u8 = 3 | group id 16 | table, prefixed | entry (ledger.h, checksummed)
 *   table    name, prefixed | name, prefixed, and type u8 of the partition key | the same of the
 *            sort key, or ""
 *
 * Name and key are in the row because the table may be gone, or be another, when somebody asks what
 * it lost. Rows of the formats 1 and 2 lie under KEYSPACE_LEDGER and stay in their Region. They
 * have the table's number in place of the group id, and format 1 has its plain name. */

#include "region/data/ledger_lost.h"

#include "conflict/record.h"
#include "region/data/ledger_rows.h"
#include "region/state/fetch.h"

enum { FORMAT_PLAIN_NAME = 1, FORMAT = 3 };

struct noted_loss {
    struct table_state *table;
    struct loss_count pair;
};

static void put_attribute(struct buf *to, const char *name, enum value_type type)
{
    buf_append_prefixed(to, bytes_text(name));
    buf_append_u8(to, (uint8_t)type);
}

static void put_table(struct buf *to, const struct table *table)
{
    const struct key_schema *key = &table->schema->key;
    struct buf about cleanup(buf_deinit);
    buf_init(&about);
    buf_append_prefixed(&about, bytes_text(table->name));
    put_attribute(&about, key->hash_name, key->hash_type);
    put_attribute(&about, key->has_range ? key->range_name : "", key->range_type);
    buf_append_prefixed(to, buf_view(&about));
}

static bool take_attribute(struct bytes *from, char name[TABLE_KEY_NAME_MAX + 1],
                           enum value_type *ret)
{
    struct bytes text;
    uint8_t type;
    if (!bytes_take_prefixed(from, &text) || text.len > TABLE_KEY_NAME_MAX ||
        !bytes_take_u8(from, &type) ||
        (text.len > 0 && type != VALUE_S && type != VALUE_N && type != VALUE_B))
        return false;
    if (text.len > 0)
        memcpy(name, text.at, text.len);
    name[text.len] = 0;
    *ret = (enum value_type)type;
    return true;
}

static bool read_table(struct bytes about, struct bytes *ret_name, struct key_schema *ret_key)
{
    struct key_schema key = {0};
    if (!bytes_take_prefixed(&about, ret_name) ||
        !take_attribute(&about, key.hash_name, &key.hash_type) || !*key.hash_name ||
        !take_attribute(&about, key.range_name, &key.range_type) || about.len > 0)
        return false;
    key.has_range = *key.range_name != 0;
    *ret_key = key;
    return true;
}

bool ledger_row_decode(struct bytes value, struct ledger_row *ret)
{
    struct ledger_row row = {0};
    uint8_t format;
    if (!bytes_take_u8(&value, &format) || format == 0 || format > FORMAT)
        return false;
    if (format == FORMAT ? !bytes_take(&value, TABLE_ID_LEN, &row.group_id)
                         : !bytes_take_be32(&value, &row.table_number))
        return false;
    row.key_known = format != FORMAT_PLAIN_NAME;
    if (!bytes_take_prefixed(&value, &row.table_name) ||
        (row.key_known && !read_table(row.table_name, &row.table_name, &row.key)) ||
        !ledger_decode(value, &row.entry))
        return false;
    *ret = row;
    return true;
}

static struct bytes encode_row(struct region *region, const struct table *table, struct bytes key,
                               enum resolve_relation relation, const struct record *winner,
                               const struct record *loser)
{
    uint64_t ahead_ms = region->wall_ms + region->config.clock_ahead_ms_max;
    struct ledger_entry entry = {
        .detected_wall_ms = region->wall_ms,
        .relation = relation,
        .clock_suspect = hlc_ms(winner->version.hlc) > ahead_ms,
        .key = key,
        .winner = *winner,
        .loser = *loser,
    };
    struct buf *value = &region->log_scratch;
    buf_reset(value);
    buf_append_u8(value, FORMAT);
    buf_append_bytes(value, bytes_make(table->group_id, TABLE_ID_LEN));
    put_table(value, table);
    ledger_encode(&entry, value);
    return buf_view(value);
}

/* If the write is missing, it has lost to a concurrent one. */
void ledger_write_overtaken(struct region *region, struct batch *batch, const struct record *stored,
                            const struct record *write)
{
    ledger_add(region, batch, LEDGER_OVERTAKEN, region->machine_ms,
               encode_row(region, &batch->partition->table->d.table, write->key, RESOLVE_CONCURRENT,
                          stored, write));
}

void ledger_write(struct region *region, struct batch *batch, struct partition *partition,
                  struct bytes key, enum resolve_relation relation, const struct record *winner,
                  const struct record *loser)
{
    const struct table *table = &partition->table->d.table;
    struct bytes value = encode_row(region, table, key, relation, winner, loser);
    struct buf *order = &region->key_scratch;
    buf_reset(order);
    version_encode(winner->version, order);
    version_encode(loser->version, order);
    buf_append_bytes(order, bytes_make(table->group_id, TABLE_ID_LEN));
    buf_append_be16(order, (uint16_t)partition->index);
    ledger_append(region, batch, LEDGER_LOST, (struct ledger_body){buf_view(order), value});
    const struct noted_loss loss = {partition->table,
                                    {winner->version.origin, loser->version.origin, 1}};
    buf_append(&batch->losses, &loss, sizeof(loss));
    batch->ledger_writes++;
    if (relation == RESOLVE_CONCURRENT)
        region->ledger.concurrent++;
    else
        region->ledger.late++;
    trace_emit(&region->config.trace, TRACE_DEBUG, "lost write table=%s relation=%s", table->name,
               relation == RESOLVE_CONCURRENT ? "concurrent" : "late");
}

static void add_loss(struct loss_counts *counts, struct loss_count more)
{
    for (uint32_t i = 0; i < counts->count; i++) {
        if (counts->at[i].winner == more.winner && counts->at[i].loser == more.loser) {
            counts->at[i].count += more.count;
            return;
        }
    }
    counts->at = xrealloc(counts->at, (counts->count + 1) * sizeof(*counts->at));
    counts->at[counts->count++] = more;
}

void ledger_count_losses(const struct batch *batch)
{
    struct noted_loss loss;
    for (size_t at = 0; at < batch->losses.len; at += sizeof(loss)) {
        memcpy(&loss, batch->losses.at + at, sizeof(loss));
        add_loss(&loss.table->losses, loss.pair);
    }
}

/* ---- Rows under KEYSPACE_LEDGER are the oldest, so they are dropped first ---- */

static void take_end(struct region *region, const struct batch *batch, bool durable)
{
    (void)batch;
    region->ledger_trimming = false;
    if (durable)
        ledger_trim(region);
    else
        buf_reset(&region->ledger_begin);
}

static void take_oldest(struct region *region, const struct read *read,
                        const struct region_input *in)
{
    (void)read;
    if (in->outcome != STORE_OK) {
        region->ledger_trimming = false;
        return;
    }
    struct batch *batch = batch_begin(region, NULL, take_end, NULL);
    for (uint32_t i = 0; i < in->rows->count; i++)
        store_batch_delete(&batch->bytes, in->rows->at[i].key);
    uint64_t gone = in->rows->count;
    if (gone > 0)
        read_pass_page(&region->ledger_begin, in->rows);
    region->ledger.trimmed += gone;
    region->ledger.rows -= gone > 0 && gone < region->ledger.rows ? gone : region->ledger.rows;
    batch->ledger_writes = 1; /* the counts go with it */
    batch_emit(region, batch);
}

void ledger_trim_old(struct region *region)
{
    if (region->ledger_trimming || region->ledger.rows == 0)
        return;
    uint64_t rows = region_ledger_figures(region, LEDGER_LOST).own;
    if (rows <= region->config.ledger_rows_max)
        return;
    region->ledger_trimming = true;
    uint64_t over = rows - region->config.ledger_rows_max;
    uint64_t id;
    read_new(region, take_oldest, NULL, NULL, &id);
    struct bytes begin = region->ledger_begin.len > 0
                             ? buf_view(&region->ledger_begin)
                             : keyspace_tag(&region->key_scratch, KEYSPACE_LEDGER);
    read_emit_range(region, id, begin, keyspace_tag(&region->end_scratch, KEYSPACE_LEDGER_ORDER),
                    false, over < LEDGER_TRIM_ROWS_MAX ? (uint32_t)over : LEDGER_TRIM_ROWS_MAX,
                    LEDGER_TRIM_BYTES_MAX);
}
