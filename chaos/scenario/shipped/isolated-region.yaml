# What it teaches: how a strong table behaves in a Region that is cut off. That Region answers strong
# reads and writes with a retryable error in bounded time, and never with stale data. The other two are
# a majority and go on. A client has to choose between retrying and going to another Region.
# What to look for: the error rates of the three Regions during the cut, and a history that is still
# linearizable. catch_up is the time that ap-northeast-1 needs after healing to serve strong operations
# again.
name: isolated-region
about: A strong Region is cut off; it refuses, the others serve, nothing is lost
seed: 4
cluster: {mode: strong, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 20ms, jitter: 1ms}}}
workload: {kind: swap-register, keys: 48, rate: 200/s, clients_per_region: 6, timeout: 3s}
phases:
  - {name: baseline, for: 4s}
  - name: isolated
    for: 9s
    faults:
      - {at: 0s, for: 8s, do: partition, shape: one, region: ap-northeast-1, how: blackhole, id: island}
  - {name: heal, do: heal-all, for: 1s, until: {caught_up: true, leaders: true, timeout: 60s}}
expect:
  linearizable: true
  rpo_count: 0
  lost_other: 0
  rto: {us-east-1 write: "<=6s", eu-west-1 write: "<=6s"}
  catch_up: {ap-northeast-1: "<=10s"}
  converged: true
