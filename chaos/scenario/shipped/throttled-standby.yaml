# What it teaches: a standby with few read units throttles for many minutes after a failover, although
# it has auto scaling. Throttled reads consume nothing, so each step sees only the units that are there.
# Each clock.step plays one minute. With 20 units, the errors that `expect` asks for are gone.
# What to look for: the steps in the verdict, minutes apart, and the errors of reads in eu-west-1.
name: throttled-standby
about: After a failover the standby has too few read units, and auto scaling follows slowly
seed: 31
cluster: {mode: eventual, regions: [us-east-1, eu-west-1], capacity: declared, auto_scaling: "on"}
workload:
  kind: lww-conflict
  keys: 100
  rate: 600/s
  open_loop: true
  writers: [us-east-1]
  mix: {write: 0.05, read_strong: 0.95}
  standby_read_units: 1
phases:
  - {name: at-home, for: 1s}
  - name: failed-over
    for: 9s
    writers: [eu-west-1]
    faults:
      - {at: 0s, do: process.kill, region: us-east-1, id: lost}
      - {at: 0s, do: clock.step, region: eu-west-1, offset: 60s}
      - {at: 1s, do: clock.step, region: eu-west-1, offset: 60s}
      - {at: 2s, do: clock.step, region: eu-west-1, offset: 60s}
      - {at: 3s, do: clock.step, region: eu-west-1, offset: 60s}
      - {at: 4s, do: clock.step, region: eu-west-1, offset: 60s}
      - {at: 5s, do: clock.step, region: eu-west-1, offset: 60s}
      - {at: 6s, do: clock.step, region: eu-west-1, offset: 60s}
      - {at: 7s, do: clock.step, region: eu-west-1, offset: 60s}
      - {at: 8s, do: clock.step, region: eu-west-1, offset: 60s}
  - {name: heal, do: heal-all, idle: true, for: 500ms, until: {converged: true, timeout: 60s}}
expect:
  lost_other: 0
  phantoms: 0
  error_rate: {eu-west-1 read_strong: ">=10%"}
