# What it teaches: two writes can have exactly the same time. All clocks are set back by an hour. The
# hybrid clocks then stand still, and only count on from the highest count that they have seen. Because
# the links have a delay, different Regions reach the same count. The writers' Regions break such a tie,
# in the same way everywhere. If each Region kept its own write instead, they would differ for good.
# What to look for: "All Regions ended equal". Each overwritten write is in the ledger, with the same winner in
# every Region.
name: equal-times
about: Clocks are set back and stand still; writes of equal times end alike in every Region
seed: 20
cluster: {mode: eventual, clock: hybrid, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 120ms}}}
workload: {kind: lww-conflict, keys: 40, rate: 400/s, clients_per_region: 8, mix: {write: 0.9, read_eventual: 0.1}}
phases:
  - {name: baseline, for: 2s}
  - name: standing still
    for: 10s
    faults:
      - {at: 0s, do: clock.offset, region: all, offset: -1h, id: back}
  - {name: heal, do: heal-all, for: 1s, until: {converged: true, timeout: 60s}}
expect:
  lost_updates: ">0"
  ledger_complete: true
  lost_other: 0
  phantoms: 0
  zombies: 0
  converge: "<=20s"
