/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_DAX_CORE_CACHE_H
#define AWS_DAX_CORE_CACHE_H

/* A map from bytes to bytes with a limit on its memory. When it is full, it drops the entry that
 * was used least recently. DAX keeps its items, pages, key schemas and lists of names in such maps.
 */

#include "conflict/base/bytes.h"
#include "conflict/base/list.h"

struct dax_cache {
    struct dax_entry *entries;
    struct list by_use;
    uint64_t ttl_ms; /* 0: entries do not expire */
    size_t count, bytes, bytes_max;
    uint64_t evictions;
};

void dax_cache_init(struct dax_cache *cache, size_t bytes_max);
/* Frees all entries. The cache stays usable. */
void dax_cache_clear(struct dax_cache *cache);
/* Empty if there is none. The value is borrowed until the next call. */
struct bytes dax_cache_find(struct dax_cache *cache, struct bytes key, uint64_t now_ms);
/* Copies both. An empty value, or one that can never fit, only removes the old entry. */
void dax_cache_put(struct dax_cache *cache, struct bytes key, struct bytes value, uint64_t now_ms);

#endif
