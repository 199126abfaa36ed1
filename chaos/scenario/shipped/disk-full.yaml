# What it teaches: a Region survives a full disk. Writes in us-east-1 get a retryable error, reads go
# on, and acknowledged writes stay. When there is space again, the Region recovers by itself.
# What to look for: only writes fail, and only in us-east-1. They succeed again after the fault, without
# a restart.
name: disk-full
about: A Region's disk is full for six seconds; writes fail, reads go on, nothing is lost
seed: 9
cluster: {mode: eventual, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 20ms}}}
workload: {kind: lww-conflict, keys: 100, rate: 250/s, clients_per_region: 6, mix: {write: 0.5, read_eventual: 0.5}}
phases:
  - {name: baseline, for: 4s}
  - name: full
    for: 9s
    faults:
      - {at: 0s, for: 6s, do: disk.full, region: us-east-1, id: full}
  - {name: heal, do: heal-all, for: 1s, until: {converged: true, timeout: 60s}}
expect:
  rpo_count: 0
  lost_other: 0
  phantoms: 0
  error_rate: {us-east-1 write: ">0", us-east-1 read_eventual: "<=1%", eu-west-1: "<=1%"}
  converge: "<=20s"
