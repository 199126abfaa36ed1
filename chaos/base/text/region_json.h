/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_TEXT_REGION_JSON_H
#define BASE_TEXT_REGION_JSON_H

/* Parses an answer of a Region that may hold items. An item may have U+0000 anywhere. jansson takes
 * it in a value but not in the name of a member, so there it becomes U+FFFD. Keys are not changed:
 * the names of their attributes have no U+0000. */

#include <jansson.h>

#include "conflict/base/bytes.h"

/* NULL: it is no JSON. */
json_t *region_json_parse(struct bytes body);

#endif
