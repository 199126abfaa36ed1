# What it teaches: a power cut is not the loss of a Region. us-east-1 loses power while its disk is
# slow, so all unsynced data is gone, but the disk comes back. Acknowledged writes had been synced, so
# the RPO is 0 even under eventual consistency. Compare region-loss-eventual, where the disk is lost
# too.
# What to look for: RPO 0. Writes that got no answer at the cut may or may not be there. Write latency
# rises while each sync takes 60 ms.
name: power-cut
about: A Region loses power and what was not synced; its disk comes back, and nothing acknowledged is missing
seed: 19
cluster: {mode: eventual, durability: fsync, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 20ms}}}
workload: {kind: lww-conflict, keys: 2000, rate: 250/s, clients_per_region: 16, mix: {write: 0.8, read_eventual: 0.2}}
phases:
  - {name: baseline, for: 3s}
  - name: cuts
    for: 10s
    faults:
      - {at: 0s, do: disk.slow, region: us-east-1, calls: sync, delay: 60ms, id: slow}
      - {at: 2s, for: 2s, do: process.kill, region: us-east-1, signal: KILL, lose_unsynced: true, id: cut-1}
      - {at: 6s, for: 2s, do: process.kill, region: us-east-1, signal: KILL, lose_unsynced: true, id: cut-2}
  - {name: heal, do: heal-all, for: 1s, until: {converged: true, timeout: 60s}}
expect:
  rpo_count: 0
  lost_other: 0
  phantoms: 0
  zombies: 0
  ledger_complete: true
  rto: {eu-west-1: "<=4s", ap-northeast-1: "<=4s"}
  converge: "<=20s"
