# What it teaches: combinations of faults that nobody planned. The seed draws twelve faults, up to two
# at a time. Try other seeds with --seed or --repeat. If one fails, the same seed draws the same faults
# again.
# What to look for: the list of drawn faults in the report. Every run converges, and every missing write
# is accounted for.
name: random-eventual
about: Faults drawn from the seed, two at a time, on eventual consistency
seed: 17
cluster: {mode: eventual, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 20ms, jitter: 2ms}}}
workload: {kind: lww-conflict, keys: 50, rate: 200/s, clients_per_region: 4}
phases:
  - {name: baseline, for: 2s}
  - name: storm
    for: 12s
    random:
      count: 12
      hold_min: 500ms
      hold_max: 2s
      at_once: 2
      swarm: true
      weights: {link.cut: 4, link.blackhole: 2, link.reset: 2, link.delay: 3, link.bandwidth: 1, link.flap: 1, link.loss: 1, link.duplicate: 1, link.reorder: 1, partition: 2, replication.pause: 1, process.kill: 3, process.pause: 2, process.restart: 1, clock.offset: 2, clock.strobe: 1}
  - {name: heal, do: heal-all, for: 1s, until: {converged: true, timeout: 60s}}
expect:
  lost_other: 0
  phantoms: 0
  zombies: 0
  ledger_complete: true
  converged: true
