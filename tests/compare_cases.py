# SPDX-License-Identifier: Apache-2.0
"""Holds the inputs of compare_builds.py that it cannot take from a build's help."""

import json
import sys

A, B, C = "us-east-1", "eu-west-1", "ap-northeast-1"
UP = ["up", "--json", "--port=0", "--control=127.0.0.1:0", "--with-parent", "--only-regions", "--durability=os",
      "--tables=orders.yaml"]
PROGRAM = f"""import contextlib, os, time, compare_builds
for key in range(80):
    with contextlib.suppress(OSError):
        compare_builds.put_order(os.environ["AWS_ENDPOINT_URL_DYNAMODB"], "{A}", str(key))
    time.sleep(0.04)
"""
LOSS = f"""cluster: {{mode: eventual, regions: [{A}, {B}], links: {{default: {{rtt: 200ms}}}}}}
phases:
  - {{name: before, for: 1500ms}}
  - {{name: loss, for: 500ms, faults: [{{at: 0s, do: disk.wipe, region: {A}}}]}}
  - {{name: heal, do: heal-all, for: 1s}}
expect: {{rpo_count: "<=300"}}
"""
FILES = {
    "orders.yaml": f"""Resources:
  Orders:
    Type: AWS::DynamoDB::GlobalTable
    Properties:
      TableName: orders
      BillingMode: PAY_PER_REQUEST
      AttributeDefinitions: [{{AttributeName: PK, AttributeType: S}}]
      KeySchema: [{{AttributeName: PK, KeyType: HASH}}]
      StreamSpecification: {{StreamViewType: NEW_AND_OLD_IMAGES}}
      Replicas: [{{Region: {A}}}, {{Region: {B}}}]
""",
    "patterns.md": "| Pattern | Key condition | Served by |\n|---|---|---|\n"
                   "| One order | PK = {id} | GetItem |\n| By day | day = :d | Query |\n| All | - | Scan |\n",
    "homes.yaml": f"homes: {{orders: {{rules: ['PK=eu-*:{B}', {A}]}}}}\n",
    "homes.csv": f"eu-1,{B}\n",
    "builtin.yaml": "name: builtin\nworkload: {kind: lww-conflict, keys: 20, rate: 100/s}\n" + LOSS,
    "program.py": PROGRAM,
    "program.yaml": "name: program\nworkload: {kind: exec, exec: "
                    f"'tidemark tables load orders.yaml && {sys.executable} -B program.py'}}\n" + LOSS,
}

# Values for the capital words of the help. Any other word stands for itself, and so names no file.
VALUES = {"A": A, "B": B, "R": A, "MS": "40", "TIME": "40", "TABLE": "orders"}
FOREIGN_OPTIONS = {"table": True, "regions": True, "timeout": True, "since": True, "quiet": False, "json": False}

# These run in this order on a cluster. No answer may depend on timing, beyond what the masks hide.
TOUR = f"""wait converged
wait converged --json --table orders --regions {A},{B} --timeout 20s
health
health --json
status
status --json
conflicts
conflicts --json --table orders
conflicts --missing
rpo
rpo --json --from {A} --table orders --since 10m
diff orders {A} {B}
diff orders {A} {B} --json --limit 5 --timeout 20s
diff absent {A} {B}
tables save saved
tables load orders.yaml
keys orders
keys orders --enable
keys orders --json --limit 3 --region {A}
keys orders --disable
access check patterns.md
access check patterns.md --json
access watch -- true
home orders PK=eu-*:{B} {A} --mode observe --settle 5s
home orders --map PK=homes.csv {A} --json
home
home orders
strays
strays orders --json --since 10m
strays --reset
home move orders --to {A} --from {B} --wait 20s
home move orders --to {B} --only PK=eu-* --now --json
home orders --off
link delay {A} {B} 40
link delay {A} {B} 0 --json
link cut {A} {C}
link heal {A} {C} --json
link cut {A} us-west-2
api fail {A} --error InternalServerError --operations PutItem,Query --percent 50 --table orders
api throttle {A} --reason TableWriteKeyRangeThroughputExceeded --table orders --key eu-1 --json
api throttle {A} --table orders --index absent
api heal {A} --table orders
index delay {A} 40
index delay {A} 0 --json
transaction hold {A} 40
transaction hold {A} 0 --json
stream split {A} orders
stream split {A} absent
clock offset {C} 2h
clock rate {C} 100 --json
clock reset {C}
clock
ttl hold {A}
ttl sweep {A} --table orders
ttl release {A} --json
region isolate {C}
region rejoin {C}
region pause {C}
region resume {C} --json
region kill {C}
region kill {C}
region restart {C} --discard-damaged-store
reset
wait converged
region forget {B}
region wipe {B}
region forget {B} --wait 20s
region restart {B}
region restart {B} --empty --json""".splitlines()
WITHOUT_CLUSTER = f"""
report --since 10m --out page.html
clock offset {A} -90s
clock offset {A}
clock rate {A} ?
link delay {A} {A} -1
access check patterns.md --tables orders.yaml
access check patterns.md --no-cluster
chaos help run
drill --cluster homes.yaml --lose {B} --for 2s --print -- true
drill --cluster homes.yaml --lose {B} --for 2s --disk --before 1s --after 3s --mode reject --rpo 0 --print -- true
drill --cluster homes.yaml --lose {B} --print -- true
sim --mode ?
sim --shard 1/2
sim --report page.html
sim --scenario absent""".splitlines()

# The runs of report_pages_main, without `huge`, which takes longer than all the others together.
SAMPLES = "dud empty hostile illegal lost many pass program slow unknown".split()

WRONG_VALUES = ("?", "", "-1", "99999999999999999999", "a=b,c", "true")
WRONG_YAML_VALUES = ("'?'", "''", "", "-1", "true", "['?']", "[]", "{a: '?'}")
WRONG_FILES = (
    "[", "- a", "port: 0\nport: 0", "prot: 0", "links: 1", "links: [{}]", "links: [{from: a, delay_ms: b, c: d}]",
    f"links: [{{from: {A}, to: us-west-2}}]", f"links: [{{from: {A}, to: {A}}}]", "mrsc: 1", "mrsc: {a: 1}",
    "mrsc: {conflict: a, heartbeat_ms: 0, election_ms: b}", "homes: 1", "homes: {orders: {rules: [a], b: c}}",
    "homes: {orders: {rules: [us-west-2]}}", f"regions: [{A}, {A}]", f"witness: [{A}]")
WRONG_SETTINGS = ("--port=65535", f"--witness={A}", f"--regions={A},{A}", "--limits=partitions=0", "--journal=1",
                  "--transitions=x0", "--store-name=a", "--table=a", "--empty", "--auth=orders.yaml")
SCENARIO_MISTAKES = {"numbers": (r"(?<= )\d+", "-1"), "regions": (A, "nowhere"), "verbs": (r"do: ", "do: x"),
                     "keys": (r"\b(for|at|region|rate|rtt):", r"\1x:")}

# DELETE and POST come last, so that the other methods find what these two remove or end.
METHODS = ("GET", "HEAD", "OPTIONS", "PATCH", "PUT", "DELETE", "POST")
VARYING_HEADERS = ("date", "content-length", "connection", "x-toxiproxy-request-id")
BROWSERS = ({"User-Agent": "Mozilla/5.0"}, {"Origin": "http://other.invalid"}, {"Host": "other.invalid"},
            {"Sec-Fetch-Site": "cross-site"})
LINK = f"/proxies/{A}-%3E{C}"

# Each line has a path, and then a good body if the route takes one. The routes that only read come first.
ROUTES = f"""/
/console.mjs
/console.css
/absent
/v1
/v1/absent
/v1/%zz
/v1/health
/v1/health/surplus
/v1/endpoint
/v1/status
/v1/status/
/v1/status/surplus
/v1/regions
/v1/regions/{A}
/v1/links
/v1/links/{A}/{B}
/v1/console
/v1/conflicts
/v1/conflicts?newest=1
/v1/conflicts?newest=x
/v1/traffic?seconds=x
/v1/schemas
/v1/keys
/v1/keys?table=orders&limit=3
/v1/keys?table=absent
/v1/runs
/v1/runs/a/b
/v1/report
/v1/converged?table=orders&regions={A},{B}&timeout_ms=9000
/v1/converged?timeout_ms=x
/v1/converged?regions=nowhere
/v1/rpo
/v1/rpo?from=nowhere
/v1/lost
/v1/lost?since=x
/v1/live-report?format=x
/v1/live-report?since=x
/v1/events/surplus
/v1/diff
/v1/diff?table=orders&a={A}&b={B}
/v1/diff?table=orders&a={A}&b=nowhere
/v1/watch
/v1/watch?watch=x
/v1/watch?watch=1
/v1/homes/orders {{"rules": ["{A}"], "mode": "observe", "settle_ms": 500}}
/v1/homes/orders/move {{"to": "{B}", "from": "{A}", "wait_ms": 9000, "now": true}}
/v1/homes/x
/v1/homes
/v1/strays
/v1/strays?since_ms=x
/v1/strays/late
/v1/strays/reset?table=orders
/v1/baseline?resets=x
/v1/baseline
/version
/proxies {{"name": "own", "listen": "127.0.0.1:0", "upstream": "RECORDER"}}
/proxies/own/toxics {{"name": "slow", "type": "latency", "toxicity": 1, "attributes": {{"latency": 5}}}}
/proxies/own/toxics/slow {{"toxicity": 0.5}}
/proxies/own {{"enabled": false}}
/proxies/absent/toxics
/populate [{{"name": "other", "listen": "127.0.0.1:0", "upstream": "RECORDER"}}]
{LINK}/toxics {{"type": "bandwidth", "attributes": {{"rate": 500}}}}
{LINK} {{"enabled": false}}
/reset
/v1/links/{A}/{C}/cut
/v1/links/{A}/{C}/heal
/v1/links/{A}/{C}/delay {{"delay_ms": 40, "jitter_ms": 2}}
/v1/links/{A}/{C}/absent
/v1/links/{A}/{A}/cut
/v1/links/{A}/nowhere/cut
/v1/links/us-west-2/{A}/cut
/v1/regions/nowhere/kill
/v1/regions/nowhere/absent
/v1/regions/nowhere/clock
/v1/regions/nowhere/forget
/v1/regions/us-west-2/kill
/v1/regions/{A}/absent
/v1/regions/{A}/kill/surplus
/v1/regions/{A}/api-fail {{"error": "InternalServerError", "operations": ["Query"], "table": "orders", "percent": 50}}
/v1/regions/{A}/api-throttle {{"reason": "TableWriteKeyRangeThroughputExceeded", "table": "orders"}}
/v1/regions/{A}/api-heal {{"table": "orders"}}
/v1/regions/{A}/index-delay {{"ms": 40}}
/v1/regions/{A}/transaction-hold {{"ms": 40}}
/v1/regions/{A}/stream-split {{"table": "orders"}}
/v1/regions/{A}/ttl-hold
/v1/regions/{A}/ttl-sweep {{"table": "orders"}}
/v1/regions/{A}/ttl-release
/v1/regions/{C}/clock {{"offset_ms": 500, "rate_ppm": 0}}
/v1/regions/{C}/isolate
/v1/regions/{C}/rejoin
/v1/regions/{C}/pause
/v1/regions/{C}/resume
/v1/regions/{C}/kill
/v1/regions/{C}/restart {{"discard_damaged_store": true}}
/v1/reset
/v1/regions/{B}/forget?wait_ms=x
/v1/regions/{B}/wipe
/v1/regions/{B}/forget?wait_ms=9000""".splitlines()


def wrong_bodies(good: str) -> list[str]:
    """Gives bodies of the wrong form, and the good one with each member wrong in turn."""
    if not good:
        return []
    members = json.loads(good) if good.startswith("{") else {}
    return ["", "{", "[1]", '{"surplus": 1}',
            *(json.dumps(members | {name: wrong}) for name in members for wrong in (-1, [None]))]
