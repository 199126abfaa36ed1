# What it teaches: an outage like that of October 2025. The data is fine, but a Region's endpoint
# refuses new connections while open ones go on. Clients that keep their connections notice nothing, and
# clients that connect anew fail at once. Retrying at the same endpoint only makes them wait longer.
# What to look for: refused and successful operations in us-east-1 in the same second. Replication is
# not affected.
name: endpoint-gone
about: A Region's endpoint refuses new connections, keeps open ones, then resets them, too
seed: 15
cluster: {mode: eventual, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 20ms}}}
workload: {kind: lww-conflict, keys: 100, rate: 250/s, clients_per_region: 8}
phases:
  - {name: baseline, for: 4s}
  - name: gone
    for: 9s
    faults:
      - {at: 0s, for: 8s, do: client.block, region: us-east-1, how: refuse, id: refuse-new}
      - {at: 4s, do: client.block, for: 1s, region: us-east-1, how: reset, id: reset-open}
  - {name: heal, do: heal-all, for: 1s, until: {converged: true, timeout: 60s}}
expect:
  rpo_count: 0
  lost_other: 0
  error_rate: {us-east-1: ">0", eu-west-1: "<=1%", ap-northeast-1: "<=1%"}
  converge: "<=20s"
