# What it teaches: a planned restart of all Regions, the leader among them. One after the other, each
# gets SIGTERM, is down for a second and comes back. Clients that retry must notice no more than a short
# pause.
# What to look for: each Region is unavailable for about its own restart, and hardly for those of the
# others. The leader moves, and the history stays linearizable.
name: rolling-restart
about: All Regions are restarted in turn; strong service pauses, and nothing is lost
seed: 11
cluster: {mode: strong, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 10ms}}}
workload: {kind: swap-register, keys: 48, rate: 200/s, clients_per_region: 6, timeout: 3s}
phases:
  - {name: baseline, for: 3s}
  - name: restarts
    for: 14s
    faults:
      - {at: 0s, do: process.restart, region: us-east-1, signal: TERM, down: 1s, id: first}
      - {at: 5s, do: process.restart, region: eu-west-1, signal: TERM, down: 1s, id: second}
      - {at: 10s, do: process.restart, region: ap-northeast-1, signal: TERM, down: 1s, id: third}
  - {name: heal, do: heal-all, for: 1s, until: {caught_up: true, leaders: true, timeout: 60s}}
expect:
  linearizable: true
  rpo_count: 0
  lost_other: 0
  converged: true
