/* SPDX-License-Identifier: Apache-2.0 */
#include "region/core/limit_map.h"

#include "region/strong/strong_limits.h"

#define DEFAULT_OF(name, member, low, high, standard) config.member = (standard);
#define STRONG_DEFAULT_OF(name, member, low, high, standard) config.strong.member = (standard);

struct region_config region_config_default(void)
{
    struct region_config config = {.clock_mode = HLC_HYBRID, .strong.creator_leads = true};
    REGION_LIMIT_MAP(DEFAULT_OF)
    STRONG_LIMIT_MAP(STRONG_DEFAULT_OF)
    return config;
}
