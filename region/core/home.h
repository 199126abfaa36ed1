/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_CORE_HOME_H
#define REGION_CORE_HOME_H

/* Judges clients' writes by the home rules of their tables, once they have been executed. Each
 * item of a request gets one class and is counted; a stray also gets a row in the ledger. The
 * outcome of a request never changes by this. Call these only while region.home_view is set.
 *
 * `batch` holds the request's changes and is emitted next. It is NULL if nothing was changed: then
 * counts and rows get a batch of their own, for which the reply waits. */

#include "region/data/batch.h"
#include "region/state/home_view.h"

struct home_place {
    const struct home_policy *policy; /* NULL: the table is not judged */
    uint16_t home;                    /* after all moves; REGION_ID_NONE: it has no active one */
    enum home_class class;
    bool fenced;          /* the item's home is being moved; never in mode observe */
    bool lacks_attribute; /* as in struct home_fit */
};

/* What a write would be called here and now. `item` is the one that decides: the stored item, else
 * the one to be written, else the key's attributes. It has no side effects. */
struct home_place home_place_of(const struct region *region, const struct table *table,
                                struct bytes item);

/* `stored` is the item that the key held, or empty. */
void home_judge_key(struct region *region, struct request *request, uint32_t index,
                    struct bytes stored, struct batch *batch);
void home_judge_transaction(struct region *region, struct request *request,
                            const struct bytes *stored, struct batch *batch);
/* The guard has refused the request because of these keys. Its other keys are not counted. */
void home_judge_refused(struct region *region, struct request *request, const struct bytes *stored,
                        const uint8_t *keys, uint32_t count, bool split);

#endif
