# What it teaches: the classic cause of a stale read. The leader's process is stopped, as by a long
# garbage collection or a frozen virtual machine, and the other members elect a new leader. When the old
# one wakes up, it still believes that it leads. It must not answer any strong read from its own data.
# What to look for: "linearizable", and marks of two leaders that do not overlap. Strong reads in the
# frozen Region wait or fail, and none is stale.
name: leader-freeze
about: The leader is stopped past an election and wakes up; not one strong read is stale
seed: 7
cluster: {mode: strong, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 10ms}}}
workload: {kind: swap-register, keys: 32, rate: 250/s, clients_per_region: 6, timeout: 3s, mix: {write: 0.4, read_strong: 0.6}}
phases:
  - {name: baseline, for: 4s}
  - name: freeze
    for: 12s
    faults:
      - {at: 0s, for: 4s, do: process.pause, region: leader, id: freeze-1}
      - {at: 7s, for: 3s, do: process.pause, region: leader, id: freeze-2}
  - {name: heal, do: heal-all, for: 1s, until: {caught_up: true, leaders: true, timeout: 60s}}
expect:
  linearizable: true
  rpo_count: 0
  lost_other: 0
  converged: true
