# What it teaches: the effect of the AWS FIS action aws:dynamodb:global-table-pause-replication.
# Replication into and out of eu-west-1 stops, and its clients get no errors. The other two Regions go
# on replicating to each other.
# What to look for: the lag of eu-west-1 rises through the pause; that is its RPO if it died now. Then
# see how long it takes to catch up.
name: replication-pause
about: Replication of one Region pauses as under AWS FIS; its clients notice nothing
seed: 14
cluster: {mode: eventual, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 40ms}}}
workload: {kind: lww-conflict, keys: 100, rate: 250/s, clients_per_region: 6}
phases:
  - {name: baseline, for: 4s}
  - name: paused
    for: 8s
    faults:
      - {at: 0s, for: 7s, do: replication.pause, region: eu-west-1, id: pause}
  - {name: heal, do: heal-all, for: 1s, until: {converged: true, timeout: 60s}}
expect:
  error_rate: "<=1%"
  lost_other: 0
  phantoms: 0
  ledger_complete: true
  lag: {eu-west-1: ">=3s"}
  converge: "<=20s"
