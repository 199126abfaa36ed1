/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_TEXT_JSON_LIMIT_H
#define BASE_TEXT_JSON_LIMIT_H

/* Parses a user's JSON within a limit of values. A limit of bytes is not enough: "{}," has three
 * bytes, and takes 240 in jansson's tree. So the values are counted before a tree is built. */

#include <jansson.h>

#include "conflict/base/bytes.h"

enum { JSON_LIMIT_VALUES_MAX = 1 << 20 };
#define JSON_LIMIT_REFUSAL "too many values (more than 1048576)"

/* Whether the text has more values than the limit. It does not check the syntax. */
bool json_limit_exceeded(struct bytes text);
/* As json_loadb. Beyond the limit it returns NULL. */
json_t *json_limit_parse(struct bytes text, size_t flags);

#endif
