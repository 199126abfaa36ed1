/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_TEXT_DOCUMENT_TEXT_H
#define BASE_TEXT_DOCUMENT_TEXT_H

/* The work on a document's raw text, before libyaml reads it and after libyaml has refused it. */

#include <yaml.h>

#include "conflict/base/arena.h"
#include "conflict/base/bytes.h"

/* JSON escapes a character beyond U+FFFF as two surrogates, which YAML refuses. Returns JSON with
 * YAML's escape in their place, and any other text unchanged. Lines keep their numbers. */
struct bytes document_join_surrogates(struct arena *arena, struct bytes text);
/* Appends "file:line: not YAML: cause" for a parser that has failed. */
void document_tell_syntax(const char *file, struct bytes text, const yaml_parser_t *parser,
                          struct buf *error);

#endif
