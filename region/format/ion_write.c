/* SPDX-License-Identifier: Apache-2.0 */
/* Items as Ion text; see ion.h. Every escape of a JSON string means the same in Ion, so strings are
 * written as in JSON. */

#include <ctype.h>

#include "conflict/base/check.h"
#include "region/format/ion.h"
#include "region/item/item_json.h"
#include "region/item/number.h"

static void write_value(struct buf *to, struct value value);

/* A decimal needs a point or an exponent: without them it would be an int. */
static void write_number(struct buf *to, struct bytes encoded)
{
    struct number number;
    check(number_decode(encoded, &number));
    int zeros = number.exponent - number.digits_len;
    if (number.digits_len > 0 && zeros > 0)
        number.exponent = number.digits_len;
    char text[NUMBER_TEXT_MAX];
    size_t len = number_format(&number, text);
    buf_append(to, text, len);
    if (number.digits_len > 0 && zeros > 0)
        buf_printf(to, "d%d", zeros);
    else if (memchr(text, '.', len) == NULL)
        buf_append_u8(to, '.');
}

static void write_blob(struct buf *to, struct bytes blob)
{
    buf_append_u8(to, '{');
    size_t begin = to->len;
    json_write_base64(to, blob);
    to->at[begin] = '{'; /* in place of the quotes */
    to->at[to->len - 1] = '}';
    buf_append_u8(to, '}');
}

static void write_name(struct buf *to, struct bytes name)
{
    bool plain = name.len > 0 && !isdigit(name.at[0]) && !bytes_is(name, "null") &&
                 !bytes_is(name, "true") && !bytes_is(name, "false") && !bytes_is(name, "nan");
    for (size_t i = 0; plain && i < name.len; i++)
        plain = name.at[i] < 0x80 && (isalnum(name.at[i]) || name.at[i] == '_');
    if (plain)
        buf_append_bytes(to, name);
    else
        json_write_string(to, name);
}

static void write_struct(struct buf *to, struct bytes attributes)
{
    struct attribute attribute;
    buf_append_u8(to, '{');
    while (attribute_take(&attributes, &attribute)) {
        write_name(to, attribute.name);
        buf_append_u8(to, ':');
        write_value(to, attribute.value);
        buf_append_text(to, attributes.len > 0 ? "," : "");
    }
    buf_append_u8(to, '}');
}

static void write_list(struct buf *to, struct bytes values)
{
    struct value value;
    buf_append_u8(to, '[');
    while (value_take(&values, &value)) {
        write_value(to, value);
        buf_append_text(to, values.len > 0 ? "," : "");
    }
    buf_append_u8(to, ']');
}

static void write_set(struct buf *to, struct value set, enum value_type type)
{
    struct value element = {.type = type};
    buf_printf(to, "$dynamodb_%s::[", value_type_name(set.type));
    while (element_take(&set.payload, &element.payload)) {
        write_value(to, element);
        buf_append_text(to, set.payload.len > 0 ? "," : "");
    }
    buf_append_u8(to, ']');
}

static void write_value(struct buf *to, struct value value)
{
    switch (value.type) {
    case VALUE_S:
        json_write_string(to, value.payload);
        return;
    case VALUE_N:
        write_number(to, value.payload);
        return;
    case VALUE_B:
        write_blob(to, value.payload);
        return;
    case VALUE_BOOL:
        buf_append_text(to, value.payload.at[0] ? "true" : "false");
        return;
    case VALUE_NULL:
        buf_append_text(to, "null");
        return;
    case VALUE_L:
        write_list(to, value.payload);
        return;
    case VALUE_M:
        write_struct(to, value.payload);
        return;
    case VALUE_SS:
        write_set(to, value, VALUE_S);
        return;
    case VALUE_NS:
        write_set(to, value, VALUE_N);
        return;
    case VALUE_BS:
        write_set(to, value, VALUE_B);
        return;
    }
    check_unreachable();
}

void ion_write_item(struct buf *to, struct bytes item)
{
    write_struct(to, item_attributes(item));
}
