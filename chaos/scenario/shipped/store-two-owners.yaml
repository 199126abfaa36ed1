# What it teaches: a Region on PostgreSQL can have a second process, the spare, which waits for the store's
# lock. The owner is frozen, as a virtual machine can be, and the spare takes over. When the old owner
# wakes up, reads and a write are waiting for it. It must end without answering, and change no row. The
# server is slow at that moment, so the old owner cannot learn from it in time that it was replaced.
# It needs PostgreSQL's server programs on this machine.
# What to look for: the events "takeover", about ten seconds into the freeze, and "fenced", at its end.
# The check "owners" counts both. The threshold for first_success is shorter than the freeze, so only
# the spare can keep it.
name: store-two-owners
about: A frozen Region is replaced by its spare and wakes up; the old owner answers nothing and changes no row
seed: 23
cluster:
  mode: eventual
  regions: [us-east-1, eu-west-1]
  store: postgresql
  store_members: 1
  store_regions: [us-east-1]
  spares: [us-east-1]
  links: {default: {rtt: 40ms}}
workload: {kind: swap-register, keys: 50, rate: 200/s, clients_per_region: 8, writers: [us-east-1], mix: {write: 0.6, read_strong: 0.4}}
phases:
  - {name: baseline, for: 3s}
  - name: freeze
    for: 16s
    faults:
      - {at: 0s, for: 15s, do: process.pause, region: us-east-1, id: freeze}
      - {at: 14500ms, for: 1s, do: store.slow, region: us-east-1, delay: 100ms, id: slow}
  - {name: heal, do: heal-all, for: 1s, until: {converged: true, timeout: 60s}}
expect:
  rpo_count: 0
  lost_other: 0
  phantoms: 0
  first_success: {us-east-1 write: "<=14s"}
  converged: true
