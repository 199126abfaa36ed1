/* SPDX-License-Identifier: Apache-2.0 */
#ifndef API_JSON_JSON_NAMES_H
#define API_JSON_JSON_NAMES_H

/* The parser refuses U+0000 in a member's name, but AWS stores attributes with such names. So these
 * names are escaped before parsing, and restored in the tree. */

#include <jansson.h>

#include "conflict/base/bytes.h"

/* Whether the name between the quotes, which may have escapes, needs a disguise. */
bool json_name_is_odd(struct bytes name);
/* Appends the name, disguised. */
void json_name_disguise(struct bytes name, struct buf *to);
/* Undoes it in a whole tree. */
void json_names_restore(json_t *tree);

#endif
