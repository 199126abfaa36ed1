# What it teaches: a slow disk slows only its own Region. Each disk write in eu-west-1 takes 40 ms. That
# Region applies committed writes late, so its strong reads wait for them. Its eventual reads may be
# stale, but no strong read is. Writes in the other Regions do not wait.
# What to look for: the latency of strong reads in eu-west-1 beside that of the other Regions;
# "linearizable".
name: slow-disk-strong
about: One Region's disk is slow; its strong reads wait for it, and not one is stale
seed: 21
cluster: {mode: strong, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 10ms}}}
workload: {kind: swap-register, keys: 16, rate: 300/s, clients_per_region: 6, timeout: 3s, mix: {write: 0.5, read_strong: 0.5}}
phases:
  - {name: baseline, for: 3s}
  - name: slow
    for: 6s
    faults:
      - {at: 0s, for: 5s, do: disk.slow, region: eu-west-1, calls: write, delay: 40ms, id: slow}
  - {name: heal, do: heal-all, for: 1s, until: {caught_up: true, leaders: true, timeout: 60s}}
expect:
  linearizable: true
  rpo_count: 0
  lost_other: 0
  converged: true
