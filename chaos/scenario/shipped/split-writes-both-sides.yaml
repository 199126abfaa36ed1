# What it teaches: the split brain that eventual consistency allows. us-east-1 is on one side, and the
# other two Regions are on the other. Both sides acknowledge writes of the same items. After healing,
# the last writer wins, and one write of each pair is gone.
# What to look for: the overwritten writes, listed pair by pair. The ledger names each of them and no
# other write. All Regions are equal in the end.
name: split-writes-both-sides
about: Both sides of a split take writes; healing throws one of each pair away, and says so
seed: 13
cluster: {mode: eventual, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 20ms}}}
workload: {kind: lww-conflict, keys: 20, rate: 200/s, clients_per_region: 4, mix: {write: 0.85, read_eventual: 0.1, delete: 0.05}}
phases:
  - {name: baseline, for: 3s}
  - name: split
    for: 9s
    faults:
      - {at: 0s, for: 8s, do: partition, shape: halves, id: split}
  - {name: heal, do: heal-all, for: 1s, until: {converged: true, timeout: 60s}}
expect:
  lost_updates: ">0"
  ledger_complete: true
  lost_other: 0
  phantoms: 0
  zombies: 0
  error_rate: "<=1%"
  converge: "<=20s"
