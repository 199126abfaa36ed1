/* SPDX-License-Identifier: Apache-2.0 */
/* The names of settings, in one table. */

#include "chaos/live/config/setting.h"

#include "conflict/base/check.h"

static const struct setting_info settings[SETTING_COUNT] = {
    [SETTING_INDEX_DELAY] = {"/tidemark/index-delay", "index-delay-ms", "index_delay_ms"},
    [SETTING_TRANSACTION_HOLD] = {"/tidemark/transaction-hold", "transaction-hold-ms",
                                  "transaction_hold_ms"},
};

const struct setting_info *setting_info(enum setting setting)
{
    check(setting < SETTING_COUNT);
    return &settings[setting];
}
