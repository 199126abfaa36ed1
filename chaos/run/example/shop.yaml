# What it teaches: how an application survives the loss of its home Region, and what its books say
# afterwards.
# What to look for: the end of exec.log. The shop goes on in the next Region within a second. Orders
# that us-east-1 had not yet sent are lost. The items of a transaction replicate one by one, so stock
# and sales may disagree.
name: shop
cluster:
  mode: eventual
  regions: [us-east-1, eu-west-1, ap-northeast-1]
  links: {default: {rtt: 300ms}}
workload:
  kind: exec
  exec: [python3, chaos/run/example/shop/day.py, us-east-1, eu-west-1, ap-northeast-1, --seconds, "14"]
phases:
  - {name: open, until: {writes: 200}}
  - {name: loss, for: 5s, faults: [{at: 0s, do: disk.wipe, region: us-east-1}]}
  # It ends when the program does: after closing time, as soon as all Regions agree.
  - {name: heal, do: heal-all, for: 90s}
expect: {rpo_count: "<=300", exit_code: 0}
