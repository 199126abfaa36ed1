# The workload is a program. Its home Region loses its disk, and is down for four seconds.
name: orders
cluster: {mode: eventual, regions: [us-east-1, eu-west-1], links: {default: {rtt: 400ms}}}
workload: {kind: exec, exec: [python3, chaos/run/example/orders.py]}
phases:
  - {name: before, until: {writes: 200}}
  - {name: loss, for: 4s, faults: [{at: 0s, do: disk.wipe, region: us-east-1}]}
  - {name: heal, do: heal-all, for: 60s}    # it ends when the program does
expect: {rpo_count: "<=300", failover: "<=5s", exit_code: 0}
