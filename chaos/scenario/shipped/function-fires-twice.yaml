# What it teaches: each replica's stream has the writes of all Regions. A Lambda function that is deployed
# to both Regions therefore fires twice for each write. When us-east-1 loses its disk, its function has also
# acted on writes that no table has any more. `none` takes each batch; your function's URL can replace it.
# What to look for: "Handled twice" and "the write was then lost" in the verdict. Then try
# "us-east-1:notify=none": nothing is handled twice, but the changes after the loss are never handled.
name: function-fires-twice
about: A Lambda trigger in each Region handles each write twice
seed: 1
cluster:
  mode: eventual
  regions: [us-east-1, eu-west-1]
  links:
    default: {rtt: 1s}
  functions: [notify=none]
workload: {kind: lww-conflict, keys: 1000, rate: 100/s, clients_per_region: 4, mix: {write: 1}}
phases:
  - {name: baseline, for: 5s}
  - name: loss
    for: 3s
    faults:
      - {at: 0s, do: disk.wipe, region: us-east-1}
  - {name: heal, do: heal-all, for: 2s, until: {converged: true, timeout: 60s}}
expect:
  handled_twice: ">0"
  lost_other: 0
