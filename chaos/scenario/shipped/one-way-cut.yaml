# What it teaches: links have a direction. us-east-1 can no longer send to eu-west-1, but still receives
# from it. As on AWS, each pair of Regions replicates directly: no write is rerouted through
# ap-northeast-1.
# What to look for: the lag from us-east-1 to eu-west-1 rises by a second each second, while all other
# pairs stay flat. Only eu-west-1 has stale reads.
name: one-way-cut
about: One direction of one link is cut; only that pair falls behind
seed: 3
cluster: {mode: eventual, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 40ms}}}
workload: {kind: lww-conflict, keys: 100, rate: 250/s, clients_per_region: 6}
phases:
  - {name: baseline, for: 4s}
  - name: cut
    for: 8s
    faults:
      - {at: 0s, for: 7s, do: link.cut, from: us-east-1, to: eu-west-1, id: cut}
  - {name: heal, do: heal-all, for: 1s, until: {converged: true, timeout: 60s}}
expect:
  lost_other: 0
  phantoms: 0
  zombies: 0
  converge: "<=20s"
  ledger_complete: true
  lag: {us-east-1: ">=3s"}
  staleness_max: {eu-west-1: ">=300ms"}
