# What it teaches: a slow link is harder to notice than a cut one. Every request succeeds at once, but
# reads in the receiving Region return older data. Here the link gets 400 ms of further delay with a
# long tail, and little bandwidth.
# What to look for: the staleness curve of eu-west-1 beside that of ap-northeast-1. Client latencies do
# not show the fault. The lag falls by itself once the link is good again.
name: slow-link
about: One link gets slow, uneven and narrow; reads go stale and nobody gets an error
seed: 5
cluster: {mode: eventual, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 20ms}}}
workload: {kind: lww-conflict, keys: 100, rate: 250/s, clients_per_region: 6, writers: [us-east-1], mix: {write: 0.5, read_eventual: 0.5}}
phases:
  - {name: baseline, for: 4s}
  - name: slow
    for: 9s
    faults:
      - {at: 0s, for: 8s, do: link.delay, from: us-east-1, to: eu-west-1, delay: 400ms, jitter: 100ms, distribution: pareto, id: slow}
      - {at: 0s, for: 8s, do: link.bandwidth, from: us-east-1, to: eu-west-1, rate: 200KB/s, id: narrow}
  - {name: heal, do: heal-all, for: 1s, until: {converged: true, timeout: 60s}}
expect:
  lost_updates: 0
  lost_other: 0
  error_rate: "<=1%"
  staleness_p99: {eu-west-1: ">=200ms"}
  converge: "<=20s"
