/* SPDX-License-Identifier: Apache-2.0 */
/* What a newcomer's word is called here. Whoever comes from Jepsen, Chaos Mesh, Toxiproxy, AWS FIS
 * or plain habit writes `latency`, `nodes` or `duration`, which no count of letters leads to
 * `delay`, `regions` or `for`. Such words are not taken, as a file would then have two ways to say
 * one thing; the refusal names ours. A row is of use only where our word is known, so one
 * table serves keys, verbs, metrics and choices, and the first that fits is meant. */

#include "chaos/scenario/fields.h"

#include <ctype.h>

#include "conflict/base/check.h"

enum { THEIRS_MAX = 8 };

static const struct {
    const char *ours;
    const char *theirs[THEIRS_MAX]; /* in lower case, with - between words */
    const char *say;                /* instead of ours; NULL: ours itself */
} words[] = {
    /* Keys of the whole, and those that belong deeper. */
    {"about", {"title", "description"}, NULL},
    {"seed", {"random-seed"}, NULL},
    {"regions", {"nodes", "replicas", "members", "hosts", "servers", "zones"}, NULL},
    {"cluster", {"nodes", "replicas", "regions"}, "cluster: {regions: [...]}"},
    {"cluster", {"witness"}, "cluster: {witness: ...}"},
    {"cluster", {"mode"}, "cluster: {mode: ...}"},
    {"mode", {"consistency"}, NULL},
    {"cluster", {"consistency"}, "cluster: {mode: ...}"},
    {"cluster", {"links"}, "cluster: {links: ...}"},
    {"links", {"network"}, NULL},
    {"cluster", {"network"}, "cluster: {links: ...}"},
    {"workload", {"load", "client", "generator"}, NULL},
    {"workload", {"command", "exec"}, "workload: {exec: ...}"},
    {"workload", {"rate"}, "workload: {rate: ...}"},
    {"phases", {"faults", "nemesis"}, "phases: [{faults: [...]}]"},
    {"phases", {"actions", "steps", "stages", "timeline", "workflow"}, NULL},
    {"phases", {"duration", "time-limit"}, "phases: [{for: ...}]"},
    {"expect", {"checks", "checker", "asserts", "assertions", "expectations", "slo"}, NULL},
    {"stop_if", {"stopconditions", "stop-conditions", "abort-if"}, NULL},
    {"budgets", {"limits"}, NULL},
    /* Workloads. */
    {"exec", {"command", "cmd", "program", "script", "run"}, NULL},
    {"clients_per_region", {"concurrency", "threads", "clients", "workers"}, NULL},
    {"rate", {"rps", "qps", "ops", "throughput"}, NULL},
    {"keys", {"items", "records"}, NULL},
    {"item_size", {"value-size", "record-size"}, NULL},
    {"key_choice", {"distribution"}, NULL},
    {"write", {"update", "put"}, NULL},
    {"read_eventual", {"read", "get"}, NULL},
    {"swap-register", {"register", "rw-register"}, NULL},
    {"cas-register", {"linearizable-register", "cas"}, NULL},
    {"append", {"list-append", "elle"}, NULL},
    {"set", {"set-full"}, NULL},
    {"lww-conflict", {"lww"}, NULL},
    {"ycsb-a", {"ycsb"}, NULL},
    /* Phases. */
    {"for", {"duration", "length", "lasts"}, NULL},
    {"until", {"wait", "wait-for", "await", "statuscheck"}, NULL},
    {"faults", {"fault", "nemesis", "actions"}, NULL},
    {"run", {"exec", "command", "cmd", "script", "runbook", "step"}, NULL},
    {"converged", {"healthy", "synced", "consistent"}, NULL},
    {"caught_up", {"ready"}, NULL},
    {"leaders", {"leader"}, NULL},
    /* Faults. */
    {"do", {"action", "actionid", "type", "kind", "verb", "f"}, NULL},
    {"kind", {"type"}, NULL},
    {"at", {"start", "when", "after", "startafter"}, NULL},
    {"id", {"name"}, NULL},
    {"fault", {"name"}, NULL},
    {"delay", {"latency", "lag"}, NULL},
    {"percent", {"probability", "percentage", "toxicity", "ratio", "loss"}, NULL},
    {"correlation", {"corr"}, NULL},
    {"rate", {"bandwidth", "limit"}, NULL},
    {"period", {"interval", "every"}, NULL},
    {"from", {"source", "src"}, NULL},
    {"to", {"destination", "dest", "dst", "peer"}, NULL},
    {"region", {"target", "node", "host", "zone", "pod", "selector"}, NULL},
    {"from", {"target", "node", "region", "link", "selector"}, "from and to"},
    {"shape", {"topology", "spec"}, NULL},
    {"offset", {"skew", "timeoffset"}, NULL},
    {"files", {"path"}, NULL},
    {"calls", {"methods"}, NULL},
    {"operations", {"operation", "api"}, NULL},
    {"error", {"code"}, NULL},
    {"direction", {"both", "bidirectional"}, "direction: both"},
    /* Verbs. */
    {"link.delay", {"latency", "delay", "slow", "netem", "link.slow", "link.latency"}, NULL},
    {"link.jitter", {"jitter"}, NULL},
    {"link.loss", {"loss", "drop", "packet-loss"}, NULL},
    {"link.corrupt", {"corrupt"}, NULL},
    {"link.duplicate", {"duplicate", "dup", "link.dup"}, NULL},
    {"link.reorder", {"reorder"}, NULL},
    {"link.bandwidth", {"bandwidth", "rate"}, NULL},
    {"link.flap", {"flap"}, NULL},
    {"link.reset", {"reset-peer", "reset"}, NULL},
    {"link.blackhole", {"blackhole", "timeout"}, NULL},
    {"link.cut", {"cut", "down", "disconnect", "link.down"}, NULL},
    {"partition",
     {"isolate", "split-brain", "netsplit", "network-partition", "networkchaos"},
     NULL},
    {"partition", {"swizzle"}, "partition, shape: swizzle"},
    {"partition", {"bridge"}, "partition, shape: bridge"},
    {"partition", {"majorities-ring"}, "partition, shape: majorities-ring"},
    {"replication.pause",
     {"pause-replication", "replication.stop", "aws:dynamodb:global-table-pause-replication"},
     NULL},
    {"replication.lag", {"lag", "replication.delay", "replication.slow", "link.lag"}, NULL},
    {"client.block", {"aws:network:disrupt-connectivity"}, NULL},
    {"api.delay", {"api.slow", "api.latency"}, NULL},
    {"dns.fail", {"dns", "dnschaos"}, NULL},
    {"api.throttle", {"aws:fis:inject-api-throttle-error", "throttle"}, NULL},
    {"api.error",
     {"aws:fis:inject-api-internal-error", "aws:fis:inject-api-unavailable-error"},
     NULL},
    {"heal-all", {"aws:fis:wait", "wait"}, "no verb, but a later `at`"},
    {"index.delay", {"gsi", "index-lag", "index.lag"}, NULL},
    {"stream.split", {"split", "shard.split", "split-shard"}, NULL},
    {"transaction.hold", {"transaction.delay"}, NULL},
    {"store.kill_primary", {"store.kill", "store.failover"}, NULL},
    {"store.hang", {"store.pause"}, NULL},
    {"store.slow", {"store.delay"}, NULL},
    {"process.kill",
     {"kill", "crash", "terminate", "pod-kill", "container-kill", "pod-failure", "process.stop"},
     NULL},
    {"process.start", {"start"}, NULL},
    {"process.restart", {"restart", "reboot"}, NULL},
    {"process.restart-loop", {"restart-loop"}, NULL},
    {"process.hiccup", {"hiccup"}, NULL},
    {"process.pause", {"pause", "freeze", "suspend", "stop"}, NULL},
    {"process.resume", {"resume", "continue", "cont"}, NULL},
    {"clock.step", {"bump", "clock.bump", "clock.jump"}, NULL},
    {"clock.offset", {"clock", "skew", "clock-skew", "clock.skew", "timechaos"}, NULL},
    {"clock.strobe", {"strobe"}, NULL},
    {"clock.rate", {"drift", "clock.drift"}, NULL},
    {"disk.full", {"disk-fill", "fill-disk", "disk.fill"}, NULL},
    {"disk.full", {"disk.quota"}, "disk.full, free: ..."},
    {"disk.slow", {"disk.latency", "disk.delay", "iochaos"}, NULL},
    {"disk.io_error", {"disk.error", "io-error"}, NULL},
    {"disk.bitflip", {"bitflip", "disk.corrupt"}, NULL},
    {"disk.truncate", {"truncate"}, NULL},
    {"disk.wipe", {"wipe", "disk.loss"}, NULL},
    {"leader.transfer", {"failover", "step-down"}, NULL},
    {"heal-all", {"heal", "fix", "recover"}, NULL},
    /* Choices. */
    {"eventual", {"async", "eventually", "active-active"}, NULL},
    {"strong", {"sync", "linearizable"}, NULL},
    {"fsync", {"disk", "always"}, NULL},
    {"os", {"memory", "none"}, NULL},
    {"postgresql", {"postgres"}, NULL},
    {"zipfian", {"zipf"}, NULL},
    {"uniform", {"random"}, NULL},
    {"normal", {"gaussian"}, NULL},
    {"both", {"bidirectional", "two-way", "both-ways"}, NULL},
    {"one", {"to", "one-way", "minority", "isolate"}, NULL},
    {"blackhole", {"drop", "silent"}, NULL},
    {"refuse", {"reject"}, NULL},
    {"halves", {"majority", "half"}, NULL},
    {"majorities-ring", {"ring"}, NULL},
    {"primaries", {"leaders"}, NULL},
    {"log", {"wal"}, NULL},
    {"tables", {"sst", "sstables"}, NULL},
    {"sync", {"fsync"}, NULL},
    {"KILL", {"sigkill", "9"}, NULL},
    {"TERM", {"sigterm", "15"}, NULL},
    {"ABRT", {"sigabrt"}, NULL},
    {"INT", {"sigint"}, NULL},
    {"QUIT", {"sigquit"}, NULL},
    {"SEGV", {"sigsegv"}, NULL},
    /* Metrics. */
    {"rpo_count", {"data-loss"}, NULL},
    {"lost_other", {"lost", "lost-writes"}, NULL},
    {"lost_updates", {"conflicting-writes"}, NULL},
    {"region_recovery", {"recovery-time"}, NULL},
    {"linearizable", {"serializable", "consistent"}, NULL},
    {"converge", {"convergence"}, NULL},
    {"unavailable", {"availability", "downtime"}, NULL},
    {"error_rate", {"errors", "failures"}, NULL},
    {"latency_p99", {"latency", "p99"}, NULL},
    {"latency_p50", {"p50", "median"}, NULL},
    {"staleness_p99", {"staleness"}, NULL},
    {"lag", {"replication-latency", "replication-lag"}, NULL},
};

/* Upper case and _ make no difference. */
static bool same(const char *word, const char *theirs)
{
    for (; *word != 0 && *theirs != 0; word++, theirs++)
        if ((*word == '_' ? '-' : tolower((unsigned char)*word)) != *theirs)
            return false;
    return *word == *theirs;
}

const char *synonyms_find(const char *word, const char *const *known, uint32_t count)
{
    for (size_t i = 0; i < array_len(words); i++) {
        bool fits = false;
        for (size_t j = 0; j < THEIRS_MAX && words[i].theirs[j] != NULL; j++)
            fits |= same(word, words[i].theirs[j]);
        for (uint32_t j = 0; fits && j < count; j++)
            if (strcmp(known[j], words[i].ours) == 0)
                return words[i].say != NULL ? words[i].say : words[i].ours;
    }
    return NULL;
}
