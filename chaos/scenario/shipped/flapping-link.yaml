# What it teaches: a link that comes and goes tests reconnecting harder than one that stays down.
# Batches are cut in the middle, acknowledgements are lost, and writes are sent again. Counters and
# deletes go wrong here first if applying a write is not idempotent.
# What to look for: the saw-tooth of the lag, and the bytes that the fault blocked. After healing, all
# Regions are equal and the fault has lost nothing.
name: flapping-link
about: A link is down every other half second; what was cut is sent again and applied once
seed: 6
cluster: {mode: eventual, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 20ms}}}
workload: {kind: lww-conflict, keys: 100, rate: 250/s, clients_per_region: 6}
phases:
  - {name: baseline, for: 3s}
  - name: flapping
    for: 10s
    faults:
      - {at: 0s, for: 9s, do: link.flap, from: us-east-1, to: eu-west-1, direction: both, period: 1s, down: 500ms, id: flap}
  - {name: heal, do: heal-all, for: 1s, until: {converged: true, timeout: 60s}}
expect:
  lost_other: 0
  phantoms: 0
  zombies: 0
  ledger_complete: true
  error_rate: "<=1%"
  converge: "<=20s"
