/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/aws/dax/core/wire.h"

#include "region/item/item.h"

#define UNTIL_BREAK UINT32_MAX
enum { HEAD_LEN_MAX = 9 };

static enum dax_framing take_head(struct bytes *from, enum dax_type *ret_type, uint64_t *ret)
{
    if (from->len == 0)
        return DAX_PARTIAL;
    enum dax_type type = from->at[0] >> 5;
    unsigned low = from->at[0] & 31;
    bool open = low == 31 && (type == DAX_ARRAY || type == DAX_MAP);
    struct bytes head;
    if (low > 27 && !open)
        return DAX_BROKEN;
    if (!bytes_take(from, low < 24 || open ? 1 : 1 + (1u << (low - 24)), &head))
        return DAX_PARTIAL;
    uint64_t number = low < 24 ? low : 0;
    for (size_t i = 1; i < head.len; i++)
        number = number << 8 | head.at[i];
    if (type >= DAX_BYTES && type <= DAX_MAP && number > DAX_FRAME_BYTES_MAX)
        return DAX_BROKEN;
    *ret_type = type;
    *ret = open ? UNTIL_BREAK : number;
    return DAX_WHOLE;
}

enum dax_framing dax_scan(struct dax_scan *scan, struct bytes input)
{
    while (scan->depth > 0 || scan->left[0] > 0) {
        uint32_t *left = &scan->left[scan->depth];
        if (*left == 0 ||
            (*left == UNTIL_BREAK && scan->len < input.len && input.at[scan->len] == DAX_BREAK)) {
            scan->len += *left != 0;
            scan->depth--;
            continue;
        }
        if (scan->len == input.len)
            return DAX_PARTIAL;
        struct bytes rest = bytes_make(input.at + scan->len, input.len - scan->len);
        enum dax_type type;
        uint64_t number;
        enum dax_framing framing = take_head(&rest, &type, &number);
        if (framing != DAX_WHOLE)
            return framing;
        size_t end = input.len - rest.len + (type == DAX_BYTES || type == DAX_TEXT ? number : 0);
        bool nests = type == DAX_ARRAY || type == DAX_MAP;
        if (end > DAX_FRAME_BYTES_MAX || (nests && scan->depth + 1 == DAX_DEPTH_MAX))
            return DAX_BROKEN;
        if (end > input.len)
            return DAX_PARTIAL;
        scan->len = end;
        *left -= *left != UNTIL_BREAK && type != DAX_TAG;
        if (nests)
            scan->left[++scan->depth] =
                (uint32_t)(type == DAX_MAP && number != UNTIL_BREAK ? 2 * number : number);
    }
    return DAX_WHOLE;
}

/* ---- Reading ---- */

void dax_fail(struct dax_reader *from, const char *problem)
{
    if (*from->problem == NULL)
        *from->problem = problem;
}

void dax_require(struct dax_reader *from, bool well_formed)
{
    if (!well_formed)
        dax_fail(from, DAX_MALFORMED);
}

enum dax_type dax_peek(const struct dax_reader *from)
{
    return from->rest.len == 0 ? DAX_SIMPLE : from->rest.at[0] >> 5;
}

bool dax_take_if(struct dax_reader *from, uint8_t byte)
{
    return from->rest.len > 0 && from->rest.at[0] == byte && bytes_take_u8(&from->rest, &byte);
}

uint64_t dax_take(struct dax_reader *from, enum dax_type type)
{
    enum dax_type found;
    uint64_t number = 0;
    dax_require(from, take_head(&from->rest, &found, &number) == DAX_WHOLE && found == type);
    return *from->problem == NULL ? number : 0;
}

bool dax_more(struct dax_reader *from, uint64_t *left)
{
    if (*left == UNTIL_BREAK && dax_take_if(from, DAX_BREAK))
        *left = 0;
    if (*from->problem != NULL || *left == 0)
        return false;
    *left -= *left != UNTIL_BREAK;
    return true;
}

int64_t dax_take_integer(struct dax_reader *from)
{
    bool negative = dax_peek(from) == DAX_NEGATIVE;
    uint64_t number = dax_take(from, negative ? DAX_NEGATIVE : DAX_UNSIGNED);
    dax_require(from, number <= INT64_MAX);
    return (int64_t)(negative ? ~number : number);
}

bool dax_take_flag(struct dax_reader *from)
{
    return dax_take_if(from, DAX_TRUE) ||
           (!dax_take_if(from, DAX_FALSE) && dax_take(from, DAX_UNSIGNED) != 0);
}

static struct bytes take_string(struct dax_reader *from, enum dax_type type)
{
    struct bytes string = bytes_literal("");
    uint64_t len = dax_take(from, type);
    dax_require(from, len == 0 || bytes_take(&from->rest, len, &string));
    return string;
}

struct bytes dax_take_bytes(struct dax_reader *from)
{
    return take_string(from, DAX_BYTES);
}

struct bytes dax_take_text(struct dax_reader *from)
{
    struct bytes text = take_string(from, dax_peek(from) == DAX_BYTES ? DAX_BYTES : DAX_TEXT);
    struct bytes valid = utf8_prefix(text, text.len);
    dax_require(from, valid.len == text.len);
    return valid;
}

struct dax_reader dax_take_wrapped(struct dax_reader *from)
{
    return (struct dax_reader){dax_take_bytes(from), from->problem};
}

struct dax_reader dax_take_value(struct dax_reader *from)
{
    struct dax_scan scan = {.left = {1}};
    struct dax_reader value = {BYTES_NONE, from->problem};
    dax_require(from, dax_scan(&scan, from->rest) == DAX_WHOLE &&
                          bytes_take(&from->rest, scan.len, &value.rest));
    return value;
}

/* ---- Writing ---- */

void dax_put(struct buf *to, enum dax_type type, uint64_t number)
{
    unsigned size = (number > UINT8_MAX) + (number > UINT16_MAX) + (number > UINT32_MAX);
    buf_append_u8(to, (uint8_t)(type << 5 | (number < 24 ? number : 24 + size)));
    for (unsigned i = number < 24 ? 0 : 1u << size; i-- > 0;)
        buf_append_u8(to, (uint8_t)(number >> 8 * i));
}

void dax_put_string(struct buf *to, enum dax_type type, struct bytes string)
{
    dax_put(to, type, string.len);
    buf_append_bytes(to, string);
}

void dax_put_float(struct buf *to, double number)
{
    uint64_t bits;
    memcpy(&bits, &number, sizeof(bits));
    buf_append_u8(to, DAX_FLOAT);
    buf_append_be64(to, bits);
}

void dax_put_before(struct buf *to, size_t start, enum dax_type type, uint64_t number)
{
    uint8_t head[HEAD_LEN_MAX];
    size_t end = to->len;
    dax_put(to, type, number);
    size_t len = to->len - end;
    memcpy(head, to->at + end, len);
    memmove(to->at + start + len, to->at + start, end - start);
    memcpy(to->at + start, head, len);
}

void dax_wrap(struct buf *to, size_t start)
{
    dax_put_before(to, start, DAX_BYTES, to->len - start);
}
