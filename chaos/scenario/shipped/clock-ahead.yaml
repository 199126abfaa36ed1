# What it teaches: under last writer wins, the clock decides which write is last. The Regions use plain
# wall clocks, and that of us-east-1 is 200 ms ahead. Its writes therefore win against later writes of
# other Regions. Those were acknowledged, and are overwritten without an error. Run it again with `clock:
# hybrid` and compare.
# What to look for: the overwritten writes, with the clock difference of each pair. They are often the
# later writes. The offset that was read back from us-east-1 proves the fault.
name: clock-ahead
about: A clock is 200 ms ahead and wins wrongly; each overwritten write is in the ledger
seed: 8
cluster: {mode: eventual, clock: wall, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 30ms}}}
workload: {kind: lww-conflict, keys: 20, rate: 250/s, clients_per_region: 6, mix: {write: 0.9, read_eventual: 0.1}}
phases:
  - {name: baseline, for: 3s}
  - name: ahead
    for: 9s
    faults:
      - {at: 0s, for: 8s, do: clock.offset, region: us-east-1, offset: 200ms, id: ahead}
  - {name: heal, do: heal-all, for: 1s, until: {converged: true, timeout: 60s}}
expect:
  lost_updates: ">0"
  ledger_complete: true
  lost_other: 0
  phantoms: 0
  converge: "<=20s"
