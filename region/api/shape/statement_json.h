/* SPDX-License-Identifier: Apache-2.0 */
#ifndef API_SHAPE_STATEMENT_JSON_H
#define API_SHAPE_STATEMENT_JSON_H

/* A statement and its NextToken, as they travel in JSON.
 *
 *   token   format u8 = 1 | digest 16 | range, a varint | key, an item or empty | checksum be64
 *
 * A token is sent as hexadecimal digits. It holds all that the next page needs, so it survives a
 * restart and works in every replica. It is no secret: the position that it names is checked
 * against the statement's ranges like an ExclusiveStartKey. */

#include <jansson.h>

#include "region/op/statement.h"

enum { STATEMENT_TOKEN_MAX = 32768 };

/* Reads the members Statement and Parameters of an object that has passed shape_check_types. Fills
 * the tree and the digest. Returns NULL, or the message for a ValidationException. */
const char *statement_from_json(struct arena *arena, const json_t *json, struct op_statement *ret);

void statement_token_write(const uint8_t digest[STATEMENT_DIGEST_LEN],
                           struct statement_position position, struct buf *to);
/* Returns NULL or the message. */
const char *statement_token_read(struct arena *arena, struct bytes text,
                                 const uint8_t digest[STATEMENT_DIGEST_LEN],
                                 struct statement_position *ret);

#endif
