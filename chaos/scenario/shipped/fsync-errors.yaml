# What it teaches: after a failed fsync, the state of the disk is unknown, and a second fsync may
# falsely succeed. So the Region ends before it acknowledges another write. When it is started again, it
# recovers from its log and its peers.
# What to look for: us-east-1 goes down at once, and no acknowledged write is missing afterwards. The
# other members elect a new leader and go on.
name: fsync-errors
about: fsync fails; the Region ends rather than acknowledge, and comes back whole
seed: 10
cluster: {mode: strong, regions: [us-east-1, eu-west-1, ap-northeast-1], durability: fsync, links: {default: {rtt: 10ms}}}
workload: {kind: swap-register, keys: 48, rate: 200/s, clients_per_region: 6, timeout: 3s}
phases:
  - {name: baseline, for: 4s}
  - name: failing
    for: 9s
    faults:
      - {at: 0s, for: 2s, do: disk.fsync_error, region: us-east-1, id: failing}
      - {at: 4s, do: process.start, region: us-east-1, id: restart}
  - {name: heal, do: heal-all, for: 1s, until: {caught_up: true, leaders: true, timeout: 60s}}
expect:
  linearizable: true
  rpo_count: 0
  lost_other: 0
  rto: {eu-west-1 write: "<=6s"}
  converged: true
