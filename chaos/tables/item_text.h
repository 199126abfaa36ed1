/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TABLES_ITEM_TEXT_H
#define TABLES_ITEM_TEXT_H

/* Works on the JSON text of an item without parsing it, so numbers keep all their digits. A text
 * that is not valid stays so, and plan_read_item refuses it. */

#include "conflict/base/bytes.h"

/* Whether a JSON string, with its quotes, is this text, which may be NULL. */
bool item_text_is_name(struct bytes string, const char *name);
/* The value of an object's member, or as much of it as the text has. Empty: there is none. */
struct bytes item_text_member(struct bytes object, const char *name);
/* The first character of that value, without a scan for its end. 0: there is none. */
char item_text_peek(struct bytes object, const char *name);
static inline bool item_text_has(struct bytes object, const char *name)
{
    return item_text_peek(object, name) != 0;
}
size_t item_text_count_members(struct bytes object);
/* Appends a plain JSON object in DynamoDB JSON, as a document client would send it. True: one of
 * its maps could also be a value in DynamoDB JSON, such as {"N": "1"}. */
bool item_text_add_types(struct bytes plain, struct buf *to);
/* Appends an item that item_write_json has written, with exponents for the zeros of its numbers.
 * In plain digits, an item of 400 KB may be too long for a request. */
void item_text_shorten_numbers(struct bytes item, struct buf *to);

#endif
