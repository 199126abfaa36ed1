# What it teaches: with its rows in PostgreSQL and a synchronous standby, a Region loses no acknowledged
# write with a database machine, even in an eventual table. The primary of us-east-1 is killed, and later
# the next one hangs. The Region is cut off meanwhile, so no other Region could make up for a loss.
# Compare region-loss-eventual. It needs PostgreSQL's server programs on this machine.
# Each write makes a new item, so the last look tells of every acknowledged write whether it is there.
# What to look for: RPO 0. After the kill, us-east-1 restarts and is back as soon as a standby is promoted.
# The hang costs more, because the Region notices it only after four seconds of silence.
name: store-failover
about: A Region's PostgreSQL primary dies, and the next one hangs; nothing acknowledged is missing
seed: 22
cluster:
  mode: eventual
  regions: [us-east-1, eu-west-1]
  store: postgresql
  store_members: 3
  store_regions: [us-east-1]
  links: {default: {rtt: 40ms}}
workload: {kind: set, keys: 500, rate: 200/s, clients_per_region: 8, writers: [us-east-1], mix: {write: 0.8, read_eventual: 0.2}}
phases:
  - {name: baseline, for: 2s}
  - name: kill
    for: 6s
    faults:
      - {at: 0s, for: 3s, do: link.cut, from: us-east-1, to: eu-west-1, direction: both, id: alone-1}
      - {at: 1s, for: 2s, do: store.kill_primary, region: us-east-1, id: kill}
  - name: hang
    for: 11s
    faults:
      - {at: 0s, for: 3s, do: link.cut, from: us-east-1, to: eu-west-1, direction: both, id: alone-2}
      - {at: 1s, for: 9s, do: store.hang, region: us-east-1, id: hang}
  - {name: heal, do: heal-all, for: 2s, until: {converged: true, timeout: 60s}}
expect:
  rpo_count: 0
  lost_updates: 0
  lost_other: 0
  phantoms: 0
  first_success: {us-east-1 write: "<=10s"}
  converged: true
