/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/aws/dax/core/cache.h"

#include <uthash.h>

#include "conflict/base/alloc.h"

struct dax_entry {
    UT_hash_handle hh;
    struct list link;
    uint64_t stored_ms;
    size_t value_len;
    uint8_t at[]; /* the key, then the value */
};

void dax_cache_init(struct dax_cache *cache, size_t bytes_max)
{
    *cache = (struct dax_cache){.bytes_max = bytes_max};
    list_init(&cache->by_use);
}

static void drop(struct dax_cache *cache, struct dax_entry *entry)
{
    check(cache->entries != NULL);
    cache->bytes -= sizeof(*entry) + entry->hh.keylen + entry->value_len;
    cache->count--;
    HASH_DEL(cache->entries, entry);
    list_remove(&entry->link);
    free(entry);
}

void dax_cache_clear(struct dax_cache *cache)
{
    list_each_of(struct dax_entry, entry, &cache->by_use)
        drop(cache, entry);
}

static struct dax_entry *find(const struct dax_cache *cache, struct bytes key)
{
    struct dax_entry *entry;
    HASH_FIND(hh, cache->entries, key.at, (unsigned)key.len, entry);
    return entry;
}

struct bytes dax_cache_find(struct dax_cache *cache, struct bytes key, uint64_t now_ms)
{
    struct dax_entry *entry = find(cache, key);
    if (entry == NULL)
        return BYTES_NONE;
    if (cache->ttl_ms != 0 && now_ms >= entry->stored_ms + cache->ttl_ms) {
        drop(cache, entry);
        return BYTES_NONE;
    }
    list_remove(&entry->link);
    list_append(&cache->by_use, &entry->link);
    return bytes_make(entry->at + key.len, entry->value_len);
}

void dax_cache_put(struct dax_cache *cache, struct bytes key, struct bytes value, uint64_t now_ms)
{
    struct dax_entry *entry = find(cache, key);
    size_t size = sizeof(*entry) + key.len + value.len;
    if (entry != NULL)
        drop(cache, entry);
    if (value.len == 0 || size > cache->bytes_max)
        return;
    list_each_of(struct dax_entry, oldest, &cache->by_use) {
        if (cache->bytes + size <= cache->bytes_max)
            break;
        drop(cache, oldest);
        cache->evictions++;
    }
    entry = xmalloc(size);
    *entry = (struct dax_entry){.stored_ms = now_ms, .value_len = value.len};
    memcpy(entry->at, key.at, key.len);
    memcpy(entry->at + key.len, value.at, value.len);
    HASH_ADD_KEYPTR(hh, cache->entries, entry->at, (unsigned)key.len, entry);
    list_append(&cache->by_use, &entry->link);
    cache->bytes += size;
    cache->count++;
}
