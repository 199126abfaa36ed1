# What it teaches: random faults, one at a time, under strong consistency. For every seed, the history
# must be linearizable and no acknowledged write may be missing. Service may pause.
# What to look for: "linearizable" for every seed that you try. The price is the unavailable time.
name: random-strong
about: Faults drawn from the seed, one at a time, on strong consistency
seed: 18
cluster: {mode: strong, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 10ms, jitter: 1ms}}}
workload: {kind: swap-register, keys: 32, rate: 200/s, clients_per_region: 5, timeout: 3s}
phases:
  - {name: baseline, for: 2s}
  - name: storm
    for: 14s
    random:
      count: 6
      hold_min: 800ms
      hold_max: 2s
      weights: {link.cut: 3, link.blackhole: 2, link.delay: 2, link.flap: 1, link.loss: 1, link.duplicate: 1, link.reorder: 1, partition: 3, process.kill: 3, process.pause: 2, leader.kill: 2, leader.transfer: 1, clock.strobe: 1}
  - {name: heal, do: heal-all, for: 1s, until: {caught_up: true, leaders: true, timeout: 60s}}
expect:
  linearizable: true
  rpo_count: 0
  lost_other: 0
  converged: true
