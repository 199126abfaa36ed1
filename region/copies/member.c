/* SPDX-License-Identifier: Apache-2.0 */
/* See member.h. Groups are read by their keys, because a range would pass all trimmed ones that the
 * store has not cleared away yet. */

#include "region/copies/member.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/crc32c.h"
#include "conflict/base/hash.h"
#include "region/store/keyspace.h"

enum { FORMAT = 1, CRC_LEN = 4, GROUP_KEY_LEN = 9 };

static const uint8_t position_tag = KEYSPACE_END, group_tag = KEYSPACE_END + 1;

/* ---- Rows ---- */

static void append_crc(struct buf *to, size_t begin)
{
    buf_append_be32(to, crc32c(0, bytes_make(to->at + begin, to->len - begin)));
}

static bool strip_crc(struct bytes row, struct bytes *ret)
{
    uint32_t crc;
    return row.len > CRC_LEN && bytes_take(&row, row.len - CRC_LEN, ret) &&
           bytes_take_be32(&row, &crc) && crc == crc32c(0, *ret);
}

void member_group_encode(uint64_t number, struct bytes batch, struct buf *to)
{
    size_t begin = to->len;
    buf_reserve(to, sizeof(number) + batch.len + CRC_LEN);
    buf_append_be64(to, number);
    buf_append_bytes(to, batch);
    append_crc(to, begin);
}

bool member_group_decode(struct bytes group, uint64_t number, struct bytes *ret_batch)
{
    struct bytes rest;
    uint64_t found;
    if (!strip_crc(group, &rest) || !bytes_take_be64(&rest, &found) || found != number)
        return false;
    *ret_batch = rest;
    return true;
}

void member_position_encode(const struct member_position *position, struct buf *to)
{
    size_t begin = to->len;
    buf_append_u8(to, FORMAT);
    buf_append_u8(to, position->whole);
    buf_append_be64(to, position->trimmed);
    buf_append_be64(to, position->applied);
    buf_append_be64(to, position->logged);
    buf_append_be64(to, position->log_bytes);
    append_crc(to, begin);
}

bool member_position_decode(struct bytes from, struct member_position *ret)
{
    struct member_position position;
    struct bytes rest;
    uint8_t format, whole;
    if (!strip_crc(from, &rest) || !bytes_take_u8(&rest, &format) || format != FORMAT ||
        !bytes_take_u8(&rest, &whole) || whole > 1 || !bytes_take_be64(&rest, &position.trimmed) ||
        !bytes_take_be64(&rest, &position.applied) || !bytes_take_be64(&rest, &position.logged) ||
        !bytes_take_be64(&rest, &position.log_bytes) || rest.len > 0 ||
        position.trimmed > position.applied || position.applied > position.logged)
        return false;
    position.whole = whole;
    *ret = position;
    return true;
}

static struct bytes group_key(uint8_t key[GROUP_KEY_LEN], uint64_t number)
{
    key[0] = group_tag;
    be64_encode(key + 1, number);
    return bytes_make(key, GROUP_KEY_LEN);
}

/* ---- Reading. A function that returns false has set the task's outcome. ---- */

static bool read_rows(struct store *store, struct member_task *task, struct store_read read,
                      struct store_rows *ret)
{
    task->outcome = store->ops->read(store, &read, ret);
    return task->outcome == STORE_OK;
}

static bool fail_as_corrupt(struct member_task *task)
{
    task->outcome = STORE_CORRUPT;
    return false;
}

static bool read_group(struct store *store, struct member_task *task, uint64_t number,
                       struct bytes *ret_group, struct bytes *ret_batch)
{
    uint8_t key[GROUP_KEY_LEN];
    struct store_rows rows;
    if (!read_rows(store, task, (struct store_read){.begin = group_key(key, number)}, &rows))
        return false;
    if (rows.count == 0 || !member_group_decode(rows.at[0].value, number, ret_batch))
        return fail_as_corrupt(task);
    *ret_group = rows.at[0].value;
    return true;
}

static void read_position(struct store *store, struct member_task *task)
{
    struct store_rows rows;
    if (!read_rows(store, task, (struct store_read){.begin = {&position_tag, 1}}, &rows))
        return;
    task->position = (struct member_position){0};
    task->empty = rows.count == 0;
    if (!task->empty && !member_position_decode(rows.at[0].value, &task->position))
        task->outcome = STORE_CORRUPT;
}

static void read_log(struct store *store, struct member_task *task)
{
    struct bytes group, batch;
    uint64_t number = task->first;
    while (number <= task->last && task->groups.len < task->bytes_max &&
           read_group(store, task, number++, &group, &batch))
        buf_append_prefixed(&task->groups, group);
}

static void read_page(struct store *store, struct member_task *task)
{
    if (task->cursor.len == 0)
        buf_append_u8(&task->cursor, 0);
    const struct store_read read = {.range = true,
                                    .begin = buf_view(&task->cursor),
                                    .end = {&position_tag, 1},
                                    .rows_max = UINT32_MAX,
                                    .bytes_max = task->bytes_max};
    struct store_rows rows;
    if (!read_rows(store, task, read, &rows))
        return;
    for (uint32_t i = 0; i < rows.count; i++)
        store_batch_put(&task->rows, rows.at[i].key, rows.at[i].value);
    task->row_count = rows.count;
    buf_reset(&task->cursor);
    if (rows.more) {
        buf_append_bytes(&task->cursor, rows.at[rows.count - 1].key);
        buf_append_u8(&task->cursor, 0);
    }
}

/* ---- Writing. Each part adds to the batch in `scratch`. ---- */

static bool trim(struct store *store, struct member_task *task)
{
    struct member_position *position = &task->position;
    check(task->trim_to <= position->applied);
    for (uint64_t bytes = 0; position->trimmed < task->trim_to && bytes < task->bytes_max;) {
        uint8_t key[GROUP_KEY_LEN];
        struct bytes group, batch;
        if (!read_group(store, task, ++position->trimmed, &group, &batch))
            return false;
        store_batch_delete(&task->scratch, group_key(key, position->trimmed));
        position->log_bytes -= group.len;
        bytes += group.len;
    }
    return true;
}

/* It may apply more than the task appends. Otherwise a copy that is behind would stay so. */
static bool apply_log(struct store *store, struct member_task *task)
{
    struct member_position *position = &task->position;
    uint64_t bytes = 0;
    while (position->applied < task->apply_to && position->applied < position->logged &&
           bytes < task->bytes_max + task->groups.len) {
        struct bytes group, batch;
        if (!read_group(store, task, ++position->applied, &group, &batch))
            return false;
        buf_append_bytes(&task->scratch, batch);
        bytes += group.len;
    }
    return true;
}

static bool append_groups(struct member_task *task)
{
    struct member_position *position = &task->position;
    struct bytes rest = buf_view(&task->groups), group, batch;
    while (bytes_take_prefixed(&rest, &group)) {
        uint8_t key[GROUP_KEY_LEN];
        uint64_t number = ++position->logged;
        if (!member_group_decode(group, number, &batch))
            return fail_as_corrupt(task);
        store_batch_put(&task->scratch, group_key(key, number), group);
        position->log_bytes += group.len;
        if (number == position->applied + 1 && number <= task->apply_to) {
            buf_append_bytes(&task->scratch, batch);
            position->applied = number;
        }
    }
    return true;
}

static void write_all(struct store *store, struct member_task *task, bool sync)
{
    buf_reset(&task->scratch);
    buf_append_bytes(&task->scratch, buf_view(&task->rows));
    if (!trim(store, task) || !apply_log(store, task) || !append_groups(task))
        return;
    task->position.whole |= task->position.applied >= task->whole_at;
    struct buf position cleanup(buf_deinit) = {0};
    member_position_encode(&task->position, &position);
    store_batch_put(&task->scratch, bytes_make(&position_tag, 1), buf_view(&position));
    task->outcome = store->ops->write(store, buf_view(&task->scratch), sync);
}

void member_perform(struct store *store, struct member_task *task, bool sync)
{
    switch (task->kind) {
    case MEMBER_OPEN:
    case MEMBER_ERASE:
        read_position(store, task);
        return;
    case MEMBER_WRITE:
        write_all(store, task, sync);
        return;
    case MEMBER_READ_LOG:
        read_log(store, task);
        return;
    case MEMBER_READ_PAGE:
        read_page(store, task);
        return;
    case MEMBER_HASH_PAGE:
        read_page(store, task);
        task->hash = XXH3_64bits(task->rows.at, task->rows.len);
        return;
    }
    check_unreachable();
}

void member_task_deinit(struct member_task *task)
{
    buf_deinit(&task->rows);
    buf_deinit(&task->groups);
    buf_deinit(&task->cursor);
    buf_deinit(&task->scratch);
}
