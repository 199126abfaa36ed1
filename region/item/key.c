/* SPDX-License-Identifier: Apache-2.0 */
/* Row keys. The partition key is escaped so that its end can be told from its content; every other
 * byte order is that of the encodings themselves. */

#include "region/item/key.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/hash.h"

enum { ESCAPE = 0x00, ESCAPED_ZERO = 0xff, TERMINATOR = 0x01, HASH_LEN = 8 };

static uint8_t *copy_run(uint8_t *to, const uint8_t *from, size_t len)
{
    if (len > 0)
        memcpy(to, from, len);
    return to + len;
}

void key_write_terminated(struct buf *to, struct value value)
{
    struct bytes from = value.payload;
    uint8_t *start = buf_reserve(to, 2 * from.len + 2);
    uint8_t *at = start;
    const uint8_t *zero;
    while (from.len > 0 && (zero = memchr(from.at, 0, from.len))) {
        size_t len = (size_t)(zero - from.at);
        at = copy_run(at, from.at, len);
        *at++ = ESCAPE;
        *at++ = ESCAPED_ZERO;
        from = bytes_make(zero + 1, from.len - len - 1);
    }
    at = copy_run(at, from.at, from.len);
    *at++ = ESCAPE;
    *at++ = TERMINATOR;
    to->len += (size_t)(at - start);
}

void key_write_hash(struct buf *to, struct value hash)
{
    buf_append_be64(to, XXH3_64bits(hash.payload.at, hash.payload.len));
    key_write_terminated(to, hash);
}

void key_write_index_hash(struct buf *to, const struct value *values, uint32_t count)
{
    size_t start = to->len;
    buf_append_be64(to, 0);
    for (uint32_t i = 0; i < count; i++)
        key_write_terminated(to, values[i]);
    uint8_t *hash = to->at + start;
    be64_encode(hash, XXH3_64bits(hash + HASH_LEN, to->len - start - HASH_LEN));
}

void key_write_range(struct buf *to, struct value range)
{
    buf_append_bytes(to, range.payload);
}

const char *key_hash_problem(size_t sum, size_t longest)
{
    if (longest > ITEM_PARTITION_KEY_MAX) /* the missing space is AWS's */
        return "One or more parameter values were invalid: Size of hashkey has exceeded the "
               "maximum size limit of2048 bytes";
    if (sum > ITEM_PARTITION_KEY_MAX)
        return "One or more parameter values were invalid: Aggregated size of all hash keys has "
               "exceeded the size limit of 2048 bytes";
    return NULL;
}

const char *key_range_problem(size_t sum)
{
    return sum <= ITEM_SORT_KEY_MAX
               ? NULL
               : "One or more parameter values were invalid: Aggregated size of all range keys has "
                 "exceeded the size limit of 1024 bytes";
}

bool key_prefix_end(struct bytes prefix, struct buf *to)
{
    while (prefix.len && prefix.at[prefix.len - 1] == 0xff)
        prefix.len--;
    if (!prefix.len)
        return false;
    buf_append_bytes(to, prefix);
    to->at[to->len - 1]++;
    return true;
}

uint64_t key_hash64(struct bytes key)
{
    check(key.len >= HASH_LEN);
    return be64_decode(key.at);
}

struct bytes key_hash_part(struct bytes key, uint32_t hash_count)
{
    check(key.len >= HASH_LEN);
    size_t i = HASH_LEN;
    for (; hash_count > 0; hash_count--) {
        while (i + 1 < key.len && (key.at[i] != ESCAPE || key.at[i + 1] != TERMINATOR))
            i += key.at[i] == ESCAPE ? 2 : 1;
        check(i + 1 < key.len);
        i += KEY_TERMINATOR_LEN;
    }
    return bytes_make(key.at, i);
}

uint32_t key_partition(struct bytes key, uint32_t count)
{
    check(count > 0);
    /* The high half of hash * count, in two steps of 32 bits. */
    uint64_t hash = key_hash64(key);
    uint64_t low = (hash & UINT32_MAX) * count >> 32;
    return (uint32_t)(((hash >> 32) * count + low) >> 32);
}

uint64_t key_partition_start(uint32_t index, uint32_t count)
{
    check(index < count);
    /* index * 2^64 / count, rounded up: the smallest hash of that partition. 2^64 itself is
     * whole * count + rest. */
    uint64_t whole = UINT64_MAX / count;
    uint64_t rest = UINT64_MAX % count + 1;
    return index * whole + (index * rest + count - 1) / count;
}

static bool take_terminated(struct bytes *key, struct buf *to)
{
    uint8_t byte, mark = ESCAPED_ZERO;
    while (bytes_take_u8(key, &byte) && (byte != ESCAPE || bytes_take_u8(key, &mark))) {
        if (mark == TERMINATOR)
            return true;
        buf_append_u8(to, byte);
    }
    return false;
}

bool key_take_hash(struct bytes *key, struct buf *to)
{
    struct bytes hash;
    return bytes_take(key, HASH_LEN, &hash) && take_terminated(key, to);
}

void key_read_values(const struct query_key *of, struct bytes key, struct arena *arena,
                     struct value ret[INDEX_KEY_MAX])
{
    for (int i = 0; i < of->hash_count + of->range_count; i++) {
        struct buf payload cleanup(buf_deinit) = {0}, whole cleanup(buf_deinit) = {0};
        if (i > 0 && !of->of_index)
            buf_append_bytes(&payload, key);
        else
            check(i == 0 ? key_take_hash(&key, &payload) : take_terminated(&key, &payload));
        value_write(&whole, of->at[i].type, buf_view(&payload));
        struct bytes copy = bytes_copy(arena, buf_view(&whole));
        check(value_take(&copy, &ret[i]));
    }
}

bool key_to_item(const struct key_schema *schema, struct bytes key, struct buf *to)
{
    struct buf hash cleanup(buf_deinit) = {0};
    struct buf values cleanup(buf_deinit) = {0};
    struct attribute parts[] = {{.name = bytes_text(schema->hash_name)},
                                {.name = bytes_text(schema->range_name)}};
    if (!key_take_hash(&key, &hash))
        return false;
    value_write(&values, schema->hash_type, buf_view(&hash));
    if (schema->has_range)
        value_write(&values, schema->range_type, key);
    struct bytes rest = buf_view(&values);
    item_begin(to);
    return value_take_checked(&rest, &parts[0].value) &&
           (!schema->has_range || value_take_checked(&rest, &parts[1].value)) &&
           attributes_write_sorted(to, parts, schema->has_range ? 2 : 1);
}
