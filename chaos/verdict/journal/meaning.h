/* SPDX-License-Identifier: Apache-2.0 */
#ifndef VERDICT_JOURNAL_MEANING_H
#define VERDICT_JOURNAL_MEANING_H

/* A hash of what a write asks for, however its body spells that. DAX makes its own body from a
 * client's call, so the bytes of one write differ between DAX and an SDK. These do not count: the
 * order of members, set elements and update actions; placeholders, blanks and parentheses; the
 * spelling of numbers; ClientRequestToken; and what the answer shall return. */

#include "conflict/base/bytes.h"

/* 0: the body is no JSON object, or has more values than json_is_within_bounds allows. */
uint32_t meaning_digest(struct bytes body);

#endif
