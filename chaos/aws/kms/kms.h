/* SPDX-License-Identifier: Apache-2.0 */
#ifndef AWS_KMS_KMS_H
#define AWS_KMS_KMS_H

/* KMS as the user of a table meets it: keys and aliases, without any key material. The Region
 * decides what an unusable key does to its tables (region/catalog/key_loss.h). */

#include "chaos/aws/view/view.h"

extern const struct aws_service aws_kms;

/* Enables or disables the key that a table keeps; NULL is AWS's. It need not have been created.
 * Returns NULL, or the reason for a refusal. */
const char *kms_switch(struct aws_region *region, const char *kept, bool enabled);

/* Whether an id, an ARN or an alias names a key that was made in this Region. */
bool kms_has_key(const struct aws_region *region, const char *text);

struct kms_outage {
    const char *key_id;  /* of an unusable key that a table is known to have; NULL: none */
    uint64_t changed_ns; /* the latest change of any key that is unusable now; 0: none */
};
/* `text` is empty or NULL. It gets the first few such keys, with their first tables. */
struct kms_outage kms_find_outage(const struct region_process *process, struct buf *text);
/* Appends a sentence for each unusable key that a table has. Healing enables none. */
void kms_note_leftovers(const struct region_process *process, json_t *notes);

#endif
