# What it teaches: under multi-Region strong consistency, a Region's death loses no acknowledged write,
# because each was durable in two of three members first. us-east-1 is killed and loses its unsynced
# data, as in a power cut. The RPO is 0. The price is a round trip for each write, and a pause of about
# one election if the dead Region was the leader.
# What to look for: "Lost 0 writes" and "linearizable". The gap in us-east-2's success rate after the
# loss is the failover time, which is the RTO. The leader mark moves.
name: region-loss-strong
about: A Region is lost under strong consistency; RPO is 0, RTO is about one election
seed: 2
cluster:
  mode: strong
  regions: [us-east-1, us-east-2]
  witness: us-west-2
  links:
    default: {rtt: 40ms, jitter: 2ms}
    us-east-1<->us-east-2: {rtt: 12ms, jitter: 1ms}
workload: {kind: swap-register, keys: 64, rate: 200/s, open_loop: true, clients_per_region: 8, mix: {write: 0.5, read_strong: 0.4, read_eventual: 0.1}}
phases:
  - {name: baseline, for: 5s}
  - name: loss
    for: 8s
    faults:
      - {at: 0s, do: process.kill, region: us-east-1, signal: KILL, lose_unsynced: true, id: loss}
  - {name: heal, do: heal-all, for: 4s, until: {caught_up: true, leaders: true, timeout: 60s}}
expect:
  rpo_count: 0
  linearizable: true
  lost_other: 0
  rto: {us-east-2 write: "<=6s", us-east-2 read_strong: "<=6s"}
  converged: true
