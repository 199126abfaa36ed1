/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_SPARES_H
#define BASE_SPARES_H

/* Keeps the memory of small objects for the next ones. It is for objects that come and go by the
 * dozen: malloc has only seven of a size at hand, and finds the others slowly. A size is rounded up
 * to a class. With these limits a struct keeps at most 1.2 MB. AddressSanitizer reports a use of
 * kept memory, and one beyond an object's size. A zeroed struct is empty. */

#include <stddef.h>
#include <stdint.h>

enum { SPARES_CLASS_BYTES = 128, SPARES_CLASSES = 8, SPARES_KEPT_MAX = 256 /* of each class */ };

struct spare_class {
    struct spare *first; /* the last that was given back, which may still be in the cache */
    uint32_t count;
};

struct spares {
    struct spare_class classes[SPARES_CLASSES];
};

/* Memory that is not initialized. It is given back with the same size, or passed to free. With NULL
 * for spares, nothing is kept. */
void *spares_take(struct spares *spares, size_t size);
void spares_give(struct spares *spares, void *at, size_t size);
void spares_deinit(struct spares *spares);

#endif
