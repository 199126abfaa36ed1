/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLUSTER_CONFIG_SETTING_H
#define CLUSTER_CONFIG_SETTING_H

/* Lists what a Region can be told to take longer over, so that a test meets it. Each setting is a
 * number of milliseconds, 0 by default, and a fault. A Region forgets it when its process ends, so
 * the next process is given it on its command line. */

#include <stdint.h>

#include "chaos/scenario/verbs.h"
#include "conflict/base/check.h"

struct setting_info {
    enum scenario_verb verb;
    const char *route;   /* of the Region: PUT {"ms": N} */
    const char *limit;   /* of the Region's command line: --set NAME=N */
    const char *field;   /* in answers of the control API */
    const char *subject; /* in a fault's evidence */
    const char *note[2]; /* in `tidemark status`, before and behind the number */
    const char *event;   /* of its route, between the Region and the number */
    /* Like `limit` and `field`, if it takes a share. Its route then also takes "percent". */
    const char *percent_limit, *percent_field;
};

struct setting_value {
    uint64_t ms;
    uint32_t percent; /* 0: the setting is off, or takes no share */
};

/* The enumerator, which is also the verb's, and the members from `route` on. */
#define SETTING_MAP(SETTING)                                                                       \
    SETTING(INDEX_DELAY, "/tidemark/index-delay", "index-delay-ms", "index_delay_ms",              \
            "delay of indexes", {"indexes", "ms late"}, .event = "delays its global indexes by")   \
    SETTING(TRANSACTION_HOLD, "/tidemark/transaction-hold", "transaction-hold-ms",                 \
            "transaction_hold_ms", "hold of transactions", {"transactions held", "ms"},            \
            .event = "holds its transactions for")                                                 \
    SETTING(TTL_DELAY, "/tidemark/ttl-delay", "ttl-delay-ms", "ttl_delay_ms", "delay of TTL",      \
            {"TTL", "ms late"})                                                                    \
    SETTING(READ_DELAY, "/tidemark/read-delay", "read-delay-ms", "read_delay_ms",                  \
            "delay of reads", {"reads", "ms late"},                                                \
            .event = "delays eventually consistent reads by",                                      \
            .percent_limit = "read-delay-percent", .percent_field = "read_delay_percent")

#define SETTING(name, ...) SETTING_##name,
enum setting { SETTING_MAP(SETTING) SETTING_COUNT };
#undef SETTING
#define SETTING_MS_MAX INT64_C(3600000)

static inline const struct setting_info *setting_info(enum setting setting)
{
#define SETTING(name, ...) {.verb = VERB_##name, __VA_ARGS__},
    static const struct setting_info settings[SETTING_COUNT] = {SETTING_MAP(SETTING)};
#undef SETTING
    check(setting < SETTING_COUNT);
    return &settings[setting];
}

static inline struct setting_value setting_value(enum setting setting, uint64_t ms,
                                                 uint32_t percent)
{
    bool has_share = ms > 0 && setting_info(setting)->percent_limit != NULL;
    return (struct setting_value){ms, has_share ? percent : 0};
}

/* SETTING_COUNT: the verb is no setting. */
static inline enum setting setting_of_verb(enum scenario_verb verb)
{
    enum setting setting = 0;
    while (setting < SETTING_COUNT && setting_info(setting)->verb != verb)
        setting++;
    return setting;
}

#endif
