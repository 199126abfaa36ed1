# What it teaches: the loss of a zone is a stall, not an outage. Writes and strong reads of the key ranges
# that the zone led wait two seconds for its lease, and then go on. With two zones stopped they fail.
# What to look for: the report's count of requests that waited, a spike of latency at each stop, errors
# only in us-east-1 while it lacks two zones, and "linearizable".
name: zone-loss
about: Zones stop under a strong table; requests stall for a lease, and none is lost or stale
seed: 11
cluster: {mode: strong, regions: [us-east-1, eu-west-1, ap-northeast-1], links: {default: {rtt: 10ms}}}
workload: {kind: swap-register, keys: 32, rate: 150/s, clients_per_region: 6, timeout: 5s, mix: {write: 0.4, read_strong: 0.6}}
phases:
  - {name: baseline, for: 3s}
  - name: zones
    for: 6s
    faults:
      - {at: 0s, for: 4500ms, do: zone.stop, region: us-east-1, zone: a, id: first-zone}
      - {at: 1s, for: 3s, do: zone.stop, region: eu-west-1, zone: c, id: other-region}
      - {at: 3s, for: 1s, do: zone.stop, region: us-east-1, zone: b, id: second-zone}
  - {name: heal, do: heal-all, for: 1s, until: {caught_up: true, leaders: true, timeout: 60s}}
expect:
  linearizable: true
  rpo_count: 0
  lost_other: 0
  converged: true
