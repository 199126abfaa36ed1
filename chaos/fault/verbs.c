/* SPDX-License-Identifier: Apache-2.0 */
/* Names the functions that carry out each verb. */

#include "chaos/fault/inject_internal.h"

/* The verbs of SETTING_MAP need no row. */
static const struct verb *const verbs[SCENARIO_VERB_COUNT] = {
    [VERB_LINK_CUT] = &verb_cut,
    [VERB_LINK_BLACKHOLE] = &verb_blackhole,
    [VERB_LINK_RESET] = &verb_reset,
    [VERB_LINK_DELAY] = &verb_delay,
    [VERB_LINK_JITTER] = &verb_delay,
    [VERB_LINK_BANDWIDTH] = &verb_bandwidth,
    [VERB_LINK_FLAP] = &verb_cut,
    [VERB_LINK_LOSS] = &verb_rule,
    [VERB_LINK_DUPLICATE] = &verb_rule,
    [VERB_LINK_CORRUPT] = &verb_rule,
    [VERB_LINK_REORDER] = &verb_rule,
    [VERB_PARTITION] = &verb_cut,
    [VERB_REPLICATION_PAUSE] = &verb_pause_replication,
    [VERB_REPLICATION_LAG] = &verb_lag,
    [VERB_CLIENT_BLOCK] = &verb_rule,
    [VERB_PROCESS_KILL] = &verb_kill,
    [VERB_PROCESS_START] = &verb_start,
    [VERB_PROCESS_RESTART] = &verb_restart,
    [VERB_PROCESS_RESTART_LOOP] = &verb_restart_loop,
    [VERB_PROCESS_PAUSE] = &verb_pause,
    [VERB_PROCESS_HICCUP] = &verb_pause,
    [VERB_PROCESS_RESUME] = &verb_resume,
    [VERB_CLOCK_OFFSET] = &verb_clock,
    [VERB_CLOCK_RATE] = &verb_clock,
    [VERB_CLOCK_STEP] = &verb_clock,
    [VERB_CLOCK_STROBE] = &verb_clock,
    [VERB_CLOCK_RESET] = &verb_clock_reset,
    [VERB_DISK_FULL] = &verb_disk,
    [VERB_DISK_SLOW] = &verb_disk,
    [VERB_DISK_FSYNC_ERROR] = &verb_disk,
    [VERB_DISK_IO_ERROR] = &verb_disk,
    [VERB_DISK_BITFLIP] = &verb_bitflip,
    [VERB_ZONE_WIPE] = &verb_zone_wipe,
    [VERB_DISK_TRUNCATE] = &verb_truncate,
    [VERB_DISK_TORN_WRITE] = &verb_disk,
    [VERB_DISK_WIPE] = &verb_kill,
    [VERB_LEADER_KILL] = &verb_kill,
    [VERB_LEADER_TRANSFER] = &verb_transfer,
    [VERB_API_ERROR] = &verb_rule,
    [VERB_API_THROTTLE] = &verb_rule,
    [VERB_API_DELAY] = &verb_degrade,
    [VERB_DNS_FAIL] = &verb_rule,
    [VERB_STREAM_SPLIT] = &verb_split,
    [VERB_RANGE_SPLIT] = &verb_split,
    [VERB_STORE_CUT] = &verb_store_cut,
    [VERB_STORE_SLOW] = &verb_delay,
    [VERB_STORE_KILL_PRIMARY] = &verb_store_strike,
    [VERB_STORE_HANG] = &verb_store_strike,
    [VERB_REQUEST] = &verb_request,
    [VERB_ZONE_STOP] = &verb_zones,
    [VERB_METADATA_STOP] = &verb_zones,
    [VERB_SERVICE_KILL] = &verb_service,
    [VERB_ROUTE_OFF] = &verb_service,
    [VERB_ROUTE_ON] = &verb_route_on,
    [VERB_KMS_DISABLE] = &verb_key,
    [VERB_KINESIS_DUPLICATE] = &verb_duplicate,
    [VERB_REGION_DISABLE] = &verb_disable,
    [VERB_UNDO] = &verb_undo,
    [VERB_HEAL_ALL] = &verb_heal,
};

const struct verb *verb_of(const struct scenario_fault *spec)
{
    if (spec->verb == VERB_REPLICATION_PAUSE && spec->table != NULL)
        return &verb_pause_table;
    if (scenario_fault_degrades(spec))
        return &verb_degrade;
    bool swallows = spec->verb == VERB_PARTITION && spec->how == SCENARIO_BLACKHOLE;
    bool sets = setting_of_verb(spec->verb) < SETTING_COUNT;
    return swallows ? &verb_blackhole : sets ? &verb_setting : verbs[spec->verb];
}
