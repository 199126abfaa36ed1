/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_OS_PROCESS_USAGE_H
#define BASE_OS_PROCESS_USAGE_H

/* What the kernel says of a Region's process, in /proc. */

#include <stdint.h>

#include "chaos/base/os/process.h"

/* Its resident memory and open descriptors; 0 where there is no process, or nothing to read. */
void process_usage_read(const struct process *process, uint64_t *ret_resident_bytes,
                        uint32_t *ret_descriptors);

#endif
