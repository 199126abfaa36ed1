/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_NUMBERING_H
#define HISTORY_NUMBERING_H

/* A hash index for an array of millions of elements. It keeps hashes and numbers, and the caller
 * compares the elements. A slot takes 8 bytes, where uthash takes 56 and forbids moving the array.
 * All zero is an empty index. */

#include "conflict/base/bytes.h"

struct numbering {
    struct numbering_slot *slots;
    uint32_t count, cap;
};

struct numbering_search {
    uint32_t hash, steps;
    uint32_t number; /* the candidate */
};

void numbering_deinit(struct numbering *numbering);
struct numbering numbering_copy(const struct numbering *numbering);
/* Begins a search for a key of two parts. */
struct numbering_search numbering_search(uint64_t prefix, struct bytes rest);
/* Moves on to the next number with that hash. False: there is none. */
bool numbering_next(const struct numbering *numbering, struct numbering_search *search);
void numbering_add(struct numbering *numbering, const struct numbering_search *search,
                   uint32_t number);

#endif
