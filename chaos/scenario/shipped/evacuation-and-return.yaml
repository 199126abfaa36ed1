# What it teaches: how to move a home without losing a write. The writers move from us-east-1 to
# eu-west-1 while both still work, and later move back. Before each move they stop until all writes have
# been replicated (the drain). Take the two drain phases out, and count the overwritten writes again.
# What to look for: no overwritten writes, although both Regions took writes. The price is the length of
# the two drains.
name: evacuation-and-return
about: The writers move to another Region and back; a drain between makes it free of loss
seed: 12
cluster: {mode: eventual, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 80ms, jitter: 5ms}}}
workload: {kind: swap-register, keys: 100, rate: 240/s, clients_per_region: 6, writers: [us-east-1], mix: {write: 0.6, read_eventual: 0.4}}
phases:
  - {name: at-home, for: 4s}
  - {name: drain-out, idle: true, for: 500ms, until: {converged: true, timeout: 30s}}
  - name: away
    for: 6s
    writers: [eu-west-1]
    faults:
      - {at: 1s, for: 4s, do: client.block, region: us-east-1, how: blackhole, id: evacuated}
  - {name: drain-back, do: heal-all, idle: true, for: 500ms, until: {converged: true, timeout: 30s}}
  - {name: returned, for: 4s, writers: [us-east-1]}
  - {name: end, for: 1s, idle: true, until: {converged: true, timeout: 60s}}
expect:
  lost_updates: 0
  rpo_count: 0
  lost_other: 0
  phantoms: 0
  converged: true
