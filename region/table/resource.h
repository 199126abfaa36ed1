/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TABLE_RESOURCE_H
#define TABLE_RESOURCE_H

/* What a Region is told about the resources of other services: KMS keys that are or were unusable,
 * aliases, Kinesis streams, pauses of replication, and disabled Regions. The Region stores none of
 * this. The harness sends the whole list with each change, and gives it to each new process.
 * admin_services.c reads its JSON. */

#include "region/table/table.h"

#define RESOURCES_VARIABLE "TIDEMARK_REGION_RESOURCES"
/* Linux allows a variable 128 KiB. */
enum { RESOURCES_MAX = 1024, RESOURCES_BYTES_MAX = 127 * 1024 };

enum resource_kind {
    RESOURCE_KEY,
    RESOURCE_ALIAS, /* its name is the key that kms_key_read derives from the alias */
    RESOURCE_TABLE, /* a fault treats it as if its key were disabled */
    RESOURCE_STREAM,
    RESOURCE_PAUSE,  /* a fault pauses this table's replication in `regions` */
    RESOURCE_HOLD,   /* a fault holds all links of `regions` */
    RESOURCE_REGION, /* a fault has disabled the Region of this name at `lost_ms` */
    RESOURCE_KIND_COUNT
};
enum key_state { KEY_ENABLED, KEY_DISABLED, KEY_PENDING_DELETION, KEY_STATE_COUNT };

struct resource {
    enum resource_kind kind;
    char name[TABLE_NAME_MAX + 1];    /* "*": all of its kind */
    char target[KMS_KEY_LEN_MAX + 1]; /* of an alias */
    enum key_state state;
    uint64_t lost_ms; /* when the key became unusable, by the Region's clock */
    uint64_t end_ms;  /* when it was enabled again, or when it is deleted */
    uint64_t regions; /* a bit for each id */
};

/* `list` holds an array of resources. */
static inline const struct resource *resource_find(const struct buf *list, enum resource_kind kind,
                                                   struct bytes name)
{
    const struct resource *all = (const void *)list->at;
    for (size_t i = 0; i < list->len / sizeof(*all); i++) {
        if (all[i].kind == kind && (bytes_is(name, all[i].name) || all[i].name[0] == '*'))
            return &all[i];
    }
    return NULL;
}

#endif
