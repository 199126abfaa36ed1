/* SPDX-License-Identifier: Apache-2.0 */
#ifndef API_SHAPE_LARGE_JSON_H
#define API_SHAPE_LARGE_JSON_H

/* Reads a text that has too many values for json_read. A valid batch may have two million, and
 * their tree would take a gigabyte. So each item, and each AttributeValue outside an item, is
 * encoded straight from the text. In the tree a string stands in its place, with the encoding in
 * hexadecimal, and value_json.h takes that string for the value. */

#include "region/api/shape/shapes.h"

#define LARGE_JSON_TOO_MUCH                                                                        \
    "The JSON is nested too deeply, or has too many values in one set or outside of items"

struct large_json_refusal {
    enum api_error error;
    const char *message;
};

/* The tree has passed the check of types. NULL: *ret says why, in the arena. */
json_t *large_json_read(const struct shape *shape, struct bytes text, struct arena *arena,
                        struct large_json_refusal *ret);

/* A Region's answer of any size, or NULL. Items may be strings as above, but only in a large one.
 */
json_t *large_json_read_answer(struct bytes text);

#endif
