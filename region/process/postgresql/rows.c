/* SPDX-License-Identifier: Apache-2.0 */
/* See rows.h.
 *
 *   rows   (k, rest, v)            one for each key
 *   groups (layout, done, owner)   one row: the last group's number, and the process that may write
 *
 * An index entry holds 2,704 bytes, but keys reach 8,192. So `k` has a key's first 2,500 bytes, and
 * `rest` is nearly always empty. The index has a hash of `rest`. */

#include "region/process/postgresql/rows.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/store/keyspace.h"

enum { HEAD_BYTES = 2500, BYTEA_OID = 17, ARRAY_COUNT_AT = 12, CALL_BYTES_KEPT_MAX = 4 << 20 };

#define REST_HASH "(CASE WHEN rest = '' THEN '' ELSE sha256(rest) END)"

/* A vacuum reads a whole index. Rows of queues die quickly, so they have a partition of their own,
 * which is vacuumed often. A vacuum must not shorten the files, since that locks writers out.
 * Values are not compressed, because all writes pass through one process of the server. */
_Static_assert(KEYSPACE_DELAYED == 0x22 && KEYSPACE_IMAGE == 0x34, "the bounds of the queues");
const char ROWS_CREATE[] =
    "CREATE TABLE rows (k bytea NOT NULL, rest bytea NOT NULL, v bytea NOT NULL) "
    "PARTITION BY RANGE (k);"
    "ALTER TABLE rows ALTER v SET STORAGE EXTERNAL;"
    "CREATE TABLE rows_items PARTITION OF rows FOR VALUES FROM (MINVALUE) TO ('\\x22') "
    "WITH (fillfactor = 80, vacuum_truncate = off);"
    "CREATE TABLE rows_queues PARTITION OF rows FOR VALUES FROM ('\\x22') TO ('\\x34') "
    "WITH (vacuum_truncate = off, vacuum_index_cleanup = on, autovacuum_vacuum_cost_delay = 0, "
    "autovacuum_vacuum_scale_factor = 0.05, autovacuum_vacuum_threshold = 5000);"
    "CREATE TABLE rows_others PARTITION OF rows FOR VALUES FROM ('\\x34') TO (MAXVALUE) "
    "WITH (fillfactor = 80, vacuum_truncate = off);"
    "CREATE UNIQUE INDEX ON rows (k, " REST_HASH ");"
    "CREATE TABLE groups (layout integer NOT NULL, done bigint NOT NULL, owner bigint NOT NULL) "
    "WITH (vacuum_truncate = off);"
    "INSERT INTO groups VALUES (1, 0, 0)";

/* An index with an expression cannot be the identity. FULL adds to the WAL only under
 * `wal_level = logical`. Partitions do not inherit it. */
const char ROWS_MISSING_IDENTITIES[] =
    "SELECT string_agg(format('ALTER TABLE %s REPLICA IDENTITY FULL', oid::regclass), ';') "
    "FROM pg_class WHERE relreplident = 'd' AND "
    "oid = ANY ('groups'::regclass || ARRAY(SELECT relid FROM pg_partition_tree('rows')))";

const struct rows_statement ROWS_GET = {
    "get", "SELECT (SELECT v FROM rows WHERE k = substr(key, 1, 2500) AND " REST_HASH " = "
           "CASE WHEN length(key) <= 2500 THEN '' ELSE sha256(substr(key, 2501)) END) "
           "FROM unnest($1::bytea[]) WITH ORDINALITY AS asked (key, n) ORDER BY n"};

/* The running sum stops the result at $4 bytes, and leaves one more row to show that the range goes
 * on. A length is known without reading the value. With LIMIT alone, a page of 1 MB could fetch
 * 1,024 items of 400 KB. */
#define RANGE(order)                                                                               \
    "SELECT k || rest, v FROM ("                                                                   \
    "  SELECT *, sum(length(k) + length(rest) + length(v)) OVER ("                                 \
    "    ORDER BY " order " ROWS BETWEEN UNBOUNDED PRECEDING AND 2 PRECEDING) AS before "          \
    "  FROM (SELECT * FROM rows"                                                                   \
    "    WHERE k BETWEEN substr($1::bytea, 1, 2500) AND substr($2::bytea, 1, 2500)"                \
    "    AND k || rest >= $1 AND k || rest < $2 ORDER BY " order " LIMIT $3::bigint) AS page"      \
    ") AS summed WHERE coalesce(before, 0) < $4::bigint ORDER BY " order

const struct rows_statement ROWS_UP = {"up", RANGE("k, rest")};
const struct rows_statement ROWS_DOWN = {"down", RANGE("k DESC, rest DESC")};

/* $3 has the heads of the deleted keys, and $4 those of them that are long, whole. The statement
 * has no join, because the planner could make a join quadratic while a table is empty. */
const struct rows_statement ROWS_WRITE = {
    "write",
    "WITH ours AS (UPDATE groups SET done = done + 1"
    "  WHERE owner = $1::bigint AND done = $2::bigint RETURNING done), "
    "deleted AS (DELETE FROM rows WHERE EXISTS (SELECT FROM ours) AND k = ANY ($3::bytea[])"
    "  AND (length(k) < 2500 OR k || rest IN (SELECT unnest($4::bytea[])))), "
    "put AS (INSERT INTO rows SELECT substr(key, 1, 2500), substr(key, 2501), value"
    "  FROM unnest($5::bytea[], $6::bytea[]) AS given (key, value) WHERE EXISTS (SELECT FROM ours)"
    "  ON CONFLICT (k, " REST_HASH ") DO UPDATE SET v = excluded.v) "
    "SELECT done FROM ours"};

/* ---- Parameters ---- */

static void call_begin(struct rows_call *call, const struct rows_statement *statement, int count)
{
    call->statement = statement;
    call->count = count;
    for (int i = 0; i < count; i++) {
        if (call->memory[i].cap > CALL_BYTES_KEPT_MAX)
            buf_deinit(&call->memory[i]);
        buf_reset(&call->memory[i]);
    }
}

static void call_end(struct rows_call *call)
{
    for (int i = 0; i < call->count; i++) {
        const struct buf *value = &call->memory[i];
        check(value->len <= INT32_MAX);
        call->values[i] = value->len > 0 ? (const char *)value->at : ""; /* NULL is SQL's NULL */
        call->lengths[i] = (int)value->len;
        call->formats[i] = 1;
    }
}

void rows_call_deinit(struct rows_call *call)
{
    for (int i = 0; i < ROWS_PARAMETERS_MAX; i++)
        buf_deinit(&call->memory[i]);
}

/* An array of bytea in binary form: dimensions, whether it has NULLs, the elements' type, their
 * count, the first index. Each element follows with its length. */
static void array_begin(struct buf *array)
{
    const uint32_t head[] = {1, 0, BYTEA_OID, 0, 1};
    for (size_t i = 0; i < array_len(head); i++)
        buf_append_be32(array, head[i]);
}

static void array_add(struct buf *array, struct bytes element)
{
    buf_append_be32(array, (uint32_t)element.len);
    buf_append_bytes(array, element);
    for (uint8_t *digit = array->at + ARRAY_COUNT_AT + 3; ++*digit == 0; digit--)
        continue; /* the count is big-endian: carry */
}

void rows_call_get(struct rows_call *call, const struct bytes *keys, uint32_t count)
{
    call_begin(call, &ROWS_GET, 1);
    array_begin(&call->memory[0]);
    for (uint32_t i = 0; i < count; i++)
        array_add(&call->memory[0], keys[i]);
    call_end(call);
}

void rows_call_range(struct rows_call *call, const struct store_read *read)
{
    check(read->rows_max > 0);
    check(read->bytes_max > 0);
    call_begin(call, read->reverse ? &ROWS_DOWN : &ROWS_UP, 4);
    buf_append_bytes(&call->memory[0], read->begin);
    buf_append_bytes(&call->memory[1], read->end);
    buf_append_be64(&call->memory[2], (uint64_t)read->rows_max + !read->exact);
    buf_append_be64(&call->memory[3], read->bytes_max < INT64_MAX ? read->bytes_max : INT64_MAX);
    call_end(call);
}

struct row_change {
    struct store_row row;
    uint32_t place; /* in the batch */
    bool deletes;
};

static int compare_changes(const void *left, const void *right)
{
    const struct row_change *a = left, *b = right;
    int order = bytes_compare(a->row.key, b->row.key);
    return order != 0 ? order : (a->place > b->place) - (a->place < b->place);
}

/* In the order of keys, and for one key in the order of the batch. The caller frees them. */
static struct row_change *sorted_changes(struct bytes batch, uint32_t *ret_count)
{
    enum store_operation operation;
    struct store_row row;
    uint32_t count = 0;
    for (struct bytes rest = batch; store_batch_take(&rest, &operation, &row.key, &row.value);)
        count++;
    struct row_change *changes = xcalloc(count, sizeof(*changes));
    for (uint32_t i = 0; store_batch_take(&batch, &operation, &row.key, &row.value); i++)
        changes[i] = (struct row_change){row, i, operation == STORE_DELETE};
    qsort(changes, count, sizeof(*changes), compare_changes);
    *ret_count = count;
    return changes;
}

/* One statement cannot change a row twice, so only the last change of each key is sent. */
void rows_call_write(struct rows_call *call, int64_t owner, uint64_t done, struct bytes batch)
{
    enum { OWNER, DONE, DELETED_HEADS, DELETED_LONG, KEYS, VALUES, COUNT };
    struct buf *to = call->memory;
    call_begin(call, &ROWS_WRITE, COUNT);
    buf_append_be64(&to[OWNER], (uint64_t)owner);
    buf_append_be64(&to[DONE], done);
    for (int i = DELETED_HEADS; i < COUNT; i++)
        array_begin(&to[i]);
    uint32_t count;
    struct row_change *changes = sorted_changes(batch, &count);
    for (uint32_t i = 0; i < count; i++) {
        struct bytes key = changes[i].row.key;
        if (i + 1 < count && bytes_equal(key, changes[i + 1].row.key))
            continue;
        if (!changes[i].deletes) {
            array_add(&to[KEYS], key);
            array_add(&to[VALUES], changes[i].row.value);
        } else if (key.len < HEAD_BYTES) {
            array_add(&to[DELETED_HEADS], key);
        } else {
            array_add(&to[DELETED_HEADS], bytes_make(key.at, HEAD_BYTES));
            array_add(&to[DELETED_LONG], key);
        }
    }
    free(changes);
    call_end(call);
}

/* ---- Results ---- */

static struct bytes field(const PGresult *result, uint32_t row, int column)
{
    return bytes_make(pq.getvalue(result, (int)row, column),
                      (size_t)pq.getlength(result, (int)row, column));
}

struct store_rows rows_of_get(const PGresult *result, uint32_t index, struct bytes key,
                              struct store_row *row)
{
    check(index < (uint32_t)pq.ntuples(result));
    *row = (struct store_row){key, field(result, index, 0)};
    return (struct store_rows){.at = row, .count = pq.getisnull(result, (int)index, 0) ? 0 : 1};
}

struct store_rows rows_of_range(const PGresult *result, const struct store_read *read)
{
    uint32_t found = (uint32_t)pq.ntuples(result), count = 0;
    struct store_row *rows = xcalloc(found, sizeof(*rows));
    for (uint64_t bytes = 0; count < found && count < read->rows_max && bytes < read->bytes_max;
         count++) {
        rows[count] = (struct store_row){field(result, count, 0), field(result, count, 1)};
        bytes += rows[count].key.len + rows[count].value.len;
    }
    return (struct store_rows){.at = rows,
                               .count = count,
                               .more = count < found || (read->exact && count == read->rows_max)};
}
