/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CONFIG_SETTING_H
#define LIVE_CONFIG_SETTING_H

/* What a Region can be told to take longer over, so that a test meets it: its global secondary
 * indexes follow their tables late, and its transactions keep their items for longer. Each is a
 * number of milliseconds, 0 by default. A Region forgets them when its process ends, so the next
 * process is given them on its command line. */

#include <stdint.h>

enum setting { SETTING_INDEX_DELAY, SETTING_TRANSACTION_HOLD, SETTING_COUNT };
#define SETTING_MS_MAX INT64_C(3600000)

struct setting_info {
    const char *route; /* of the Region: PUT {"ms": N} */
    const char *limit; /* of the Region's command line: --set NAME=N */
    const char *field; /* in answers of the control API */
};
const struct setting_info *setting_info(enum setting setting);

#endif
