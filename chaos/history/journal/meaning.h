/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_JOURNAL_MEANING_H
#define HISTORY_JOURNAL_MEANING_H

/* A hash of what a write asks for, however its body spells that. DAX makes its own body from a
 * client's call, so the bytes of one write differ between DAX and an SDK. These do not count: the
 * order of members, set elements and update actions; placeholders, blanks and parentheses; the
 * spelling of numbers; ClientRequestToken; and what the response shall return. */

#include "conflict/base/arena.h"
#include "conflict/base/bytes.h"

/* A meaning costs a parse, so writes keep the digests of their bytes until DAX has a client. That
 * client may repeat a write that has failed earlier. So only failed writes are parsed until then,
 * and a later write of the same meaning gets the failed write's digest. Zeroed at first. */
struct meanings {
    bool in_use; /* every write is parsed */
    struct failed_write *failed;
    struct arena arena;
};

enum { MEANINGS_FAILED_MAX = 65536 };

/* In both, `digest` is that of the body's bytes. A failed write that cannot be remembered sets
 * `in_use`: one beyond the limit, or a second spelling of one meaning. */
void meanings_note_failure(struct meanings *meanings, struct bytes body, uint32_t digest);
/* Returns `digest` for a body that is no JSON object, or is beyond json_is_within_bounds. */
uint32_t meanings_choose_digest(const struct meanings *meanings, struct bytes body,
                                uint32_t digest);
void meanings_deinit(struct meanings *meanings);

#endif
