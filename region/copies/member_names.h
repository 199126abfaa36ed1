/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_COPIES_MEMBER_NAMES_H
#define REGION_COPIES_MEMBER_NAMES_H

/* The members of a store with copies. Their names are also those of their subdirectories, which the
 * harness must know for baselines and disk faults. */

#include <stdint.h>

enum { COPIES_ZONE_COUNT = 3, COPIES_ARCHIVE = 3, COPIES_MEMBERS = 4 };

static inline const char *copies_member_name(uint32_t member)
{
    static const char names[COPIES_MEMBERS][8] = {"zone-a", "zone-b", "zone-c", "archive"};
    return names[member];
}

#endif
