/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/drill/outages.h"

#define FAULT(...) "{\"at\": \"0s\", " #__VA_ARGS__ "}"
#define KILL FAULT("do" : "process.kill")
#define LAG FAULT("do" : "replication.lag", "delay" : "30s")

// clang-format off
const struct drill_outage drill_outages[DRILL_OUTAGE_COUNT] = {
    {{"crash", "the Region dies, and later restarts", .judges_rpo = true, .fails_connects = true},
     DRILL_MUST_MOVE, .fault = KILL},
    {{"destroyed", "the Region dies, and loses its data", .judges_rpo = true,
      .fails_connects = true},
     DRILL_MUST_MOVE, .fault = FAULT("do": "disk.wipe"), .scales_out = true},
    {{"hang", "calls to DynamoDB get no response", .fails_connects = true},
     DRILL_MUST_MOVE, FAULT("do": "client.block", "how": "blackhole"), .needs_sandbox = true},
    {{"dns", "DynamoDB's DNS fails, and replication lags", .fails_connects = true},
     DRILL_MUST_MOVE, FAULT("do": "dns.fail"), .lag = LAG, .needs_sandbox = true},
    {{"errors", "55 % of DynamoDB calls get a 500", .by_chance = true},
     DRILL_MAY_STAY,
     .fault = FAULT("do": "api.error", "percent": 55, "applied": true, "alternate": true)},
    {{"slow", "DynamoDB takes 3 s to respond", .judges_rpo = false},
     DRILL_MAY_STAY, .fault = FAULT("do": "api.delay", "delay": "3s")},
    {{"isolated", "only the Region's replication stops", .judges_rpo = false},
     DRILL_STRONG_MUST_MOVE, .fault = FAULT("do": "replication.pause")},
    {{"lagging", "no replication for 10 s, then a crash", .fails_connects = true},
     DRILL_MUST_MOVE, KILL, .earlier_fault = LAG},
};
// clang-format on

bool drill_judges(const struct drill_outage *outage, enum scenario_metric metric)
{
    if (metric == METRIC_TAKEOVER || metric == METRIC_FAILBACK)
        return outage->move == DRILL_MUST_MOVE;
    bool of_rpo = metric == METRIC_RPO_COUNT || metric == METRIC_RPO_TIME ||
                  scenario_metric_is_stranded(metric) || metric == METRIC_AT_RISK_COUNT ||
                  metric == METRIC_AT_RISK_TIME;
    return !of_rpo || outage->row.judges_rpo;
}
