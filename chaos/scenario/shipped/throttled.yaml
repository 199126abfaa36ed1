# What it teaches: what clients see when one Region throttles a third of the writes and fails a tenth of
# the reads. The data stays right, so any further trouble comes from how a client handles the errors.
# What to look for: the share of errors in eu-west-1 is the one that was asked for, and the other
# Regions have none.
name: throttled
about: A third of the writes are throttled and a tenth of the reads fail in one Region
seed: 16
cluster: {mode: eventual, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 20ms}}}
workload: {kind: lww-conflict, keys: 100, rate: 300/s, clients_per_region: 6, mix: {write: 0.5, read_eventual: 0.5}}
phases:
  - {name: baseline, for: 3s}
  - name: throttled
    for: 10s
    faults:
      - {at: 0s, for: 9s, do: api.throttle, region: eu-west-1, percent: 33, operations: [PutItem, UpdateItem, DeleteItem], id: throttle}
      - {at: 0s, for: 9s, do: api.error, region: eu-west-1, percent: 10, operations: [GetItem], id: errors}
  - {name: heal, do: heal-all, for: 1s, until: {converged: true, timeout: 60s}}
expect:
  lost_other: 0
  phantoms: 0
  error_rate: {eu-west-1 write: [">=10%", "<=45%"], us-east-1: "<=1%", ap-northeast-1: "<=1%"}
  converge: "<=20s"
