/* SPDX-License-Identifier: Apache-2.0 */
/* A stack whose links lie in the kept memory. The links are not poisoned, so that the leak checker
 * follows them. */

#include "conflict/base/spares.h"

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#else
#define ASAN_POISON_MEMORY_REGION(at, size) ((void)(at), (void)(size))
#define ASAN_UNPOISON_MEMORY_REGION(at, size) ((void)(at), (void)(size))
#endif

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

struct spare {
    struct spare *next;
};

static struct spare *pop(struct spares *spares)
{
    struct spare *spare = spares->first;
    spares->first = spare->next;
    spares->count--;
    return spare;
}

void *spares_take(struct spares *spares, size_t size)
{
    check(size >= sizeof(struct spare));
    if (!spares->first)
        return xmalloc(size);
    struct spare *spare = pop(spares);
    ASAN_UNPOISON_MEMORY_REGION(spare, size);
    return spare;
}

void spares_give(struct spares *spares, void *at, size_t size)
{
    if (spares->count == SPARES_KEPT_MAX) {
        free(at);
        return;
    }
    struct spare *spare = at;
    spare->next = spares->first;
    spares->first = spare;
    spares->count++;
    ASAN_POISON_MEMORY_REGION(spare + 1, size - sizeof(*spare));
}

void spares_deinit(struct spares *spares)
{
    while (spares->first)
        free(pop(spares));
}
