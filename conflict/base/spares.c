/* SPDX-License-Identifier: Apache-2.0 */
/* Each class is a stack whose links lie in the kept memory. The links are not poisoned, so that the
 * leak checker follows them. */

#include "conflict/base/spares.h"

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#else
#define ASAN_POISON_MEMORY_REGION(at, size) ((void)(at), (void)(size))
#define ASAN_UNPOISON_MEMORY_REGION(at, size) ((void)(at), (void)(size))
#endif

#include "conflict/base/alloc.h"
#include "conflict/base/prefetch.h"

struct spare {
    struct spare *next;
};

/* NULL: objects of this size are not kept. */
static struct spare_class *class_of(struct spares *spares, size_t size)
{
    if (!spares || size == 0 || size > SPARES_CLASSES * SPARES_CLASS_BYTES)
        return NULL;
    return &spares->classes[(size - 1) / SPARES_CLASS_BYTES];
}

static size_t rounded(size_t size)
{
    return (size + SPARES_CLASS_BYTES - 1) / SPARES_CLASS_BYTES * SPARES_CLASS_BYTES;
}

static struct spare *pop(struct spare_class *kept)
{
    struct spare *spare = kept->first;
    kept->first = spare->next;
    kept->count--;
    return spare;
}

void *spares_take(struct spares *spares, size_t size)
{
    struct spare_class *kept = class_of(spares, size);
    if (!kept)
        return xmalloc(size);
    void *at = kept->first ? pop(kept) : xmalloc(rounded(size));
    if (kept->first)
        prefetch_range(kept->first, size); /* objects are taken in runs */
    ASAN_POISON_MEMORY_REGION(at, rounded(size));
    ASAN_UNPOISON_MEMORY_REGION(at, size);
    return at;
}

void spares_give(struct spares *spares, void *at, size_t size)
{
    struct spare_class *kept = class_of(spares, size);
    if (!kept || kept->count == SPARES_KEPT_MAX) {
        free(at);
        return;
    }
    struct spare *spare = at;
    ASAN_POISON_MEMORY_REGION(spare, rounded(size));
    ASAN_UNPOISON_MEMORY_REGION(spare, sizeof(*spare));
    spare->next = kept->first;
    kept->first = spare;
    kept->count++;
}

void spares_deinit(struct spares *spares)
{
    for (size_t i = 0; i < SPARES_CLASSES; i++)
        while (spares->classes[i].first)
            free(pop(&spares->classes[i]));
}
