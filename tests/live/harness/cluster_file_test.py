#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""One file describes a cluster for `up`, `drill`, `explore`, scenarios and both helpers. The same program checks
each of these clusters. The file is not in the working directory, so its paths must be found beside it."""

import importlib.util
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from lib.cluster import BUILD, DEADLINE, EUROPE, ROOT, TIDEMARK, USA, authorization, main
from lib.drill import Drill
from lib.runs import PASS

WITNESS = "us-west-2"
CLUSTER = """regions: [us-east-1, eu-west-1]
witness: [us-west-2]
durability: os
tables: tables.json
links:
  default: {rtt: 4ms}
  us-east-1<->eu-west-1: {rtt: 13ms}
  eu-west-1->us-east-1: {delay: 9ms}
homes:
  orders: {map: {pk: tenants.csv}, rules: [us-east-1], settle: 0}
"""
RULES = ["pk=acme:eu-west-1", "pk=zed*:us-east-1", USA]
PROGRAM = [sys.executable, "probe.py"]
PROBE = f"""import json, os, sys, time, urllib.request
def get(route):
    return json.load(urllib.request.urlopen(os.environ["TIDEMARK_CONTROL"] + "/v1/" + route))
def call(region, operation, **body):
    headers = {{"X-Amz-Target": "DynamoDB_20120810." + operation, "Content-Type": "application/x-amz-json-1.0",
               "Authorization": {authorization("REGION")!r}.replace("REGION", region)}}
    request = urllib.request.Request(os.environ["TIDEMARK_ENDPOINT"], json.dumps(body).encode(), headers)
    return json.load(urllib.request.urlopen(request))
delays = {{(link["from"], link["to"]): link["delay_ms"] for link in get("links")}}
seen = [get("homes/orders")["tables"][0]["rules"], [r["name"] for r in get("regions") if r["kind"] == "witness"],
        call("us-east-1", "DescribeTable", TableName="money")["Table"]["MultiRegionConsistency"],
        [delays[pair] for pair in {[(USA, EUROPE), (EUROPE, USA), (WITNESS, USA)]}]]
with open("seen.json", "w") as file:
    json.dump(seen, file)
while True:
    for region in "eu-west-1", "us-east-1":
        try:
            for table in "orders", "money":
                call(region, "PutItem", TableName=table, Item={{"pk": {{"S": "acme"}}}})
            break
        except OSError:
            pass
    if not sys.argv[1:]:
        break
    time.sleep(0.02)
"""
SHORT = "--lose", EUROPE, "--before", "100ms", "--for", "3s", "--after", "500ms", "--strays", "1000", "--instant"

NODE = """const assert = require('assert'), { execFileSync } = require('child_process');
const { start } = require(process.argv[1]);
(async () => {
  let cluster = await start({ config: 'infra/cluster.yaml' });
  await cluster.reset();
  execFileSync(process.argv[2], ['probe.py'], { env: { ...process.env, ...cluster.env } });
  await cluster.stop();
  const regions = ['us-east-1', 'eu-west-1'];
  const orders = { map: { pk: 'infra/tenants.csv' }, rules: ['us-east-1'], mode: 'reject', settleMs: 0 };
  cluster = await start({ regions, homes: { orders } });
  await cluster.setHomes('carts', ['us-east-1']);
  await assert.rejects(cluster.strays(), /Region.$/);
  await cluster.reset();
  await assert.rejects(cluster.strays(), /reset.. has dropped the rules of carts[.]/);
  await assert.rejects(cluster.moveHome('carts', 'eu-west-1'), /reset.. has dropped/);
  console.log(JSON.stringify((await cluster.homeCounts('orders')).tables[0]));
  await cluster.stop();
  await assert.rejects(start({ homes: { orders: ['us-east-1'] } }), /homes: expected/);
  await assert.rejects(start({ regions, homes: { orders: { map: { pk: 'probe.py' } } } }), /probe.py:1: /);
})();
"""
PYTEST = """import json, os, pathlib, subprocess, sys, pytest
from tidemark import TidemarkError, start
def test_file(tidemark):
    subprocess.run([sys.executable, "probe.py"], env={**os.environ, **tidemark.env}, check=True)
def test_homes():
    regions = ["us-east-1", "eu-west-1"]
    orders = {"map": {"pk": "infra/tenants.csv"}, "rules": ["us-east-1"], "mode": "reject", "settle_ms": 0}
    with start(regions=regions, homes={"orders": orders}) as cluster:
        cluster.set_homes("carts", ["us-east-1"])
        pytest.raises(TidemarkError, cluster.strays).match("Region.$")
        cluster.reset()
        pytest.raises(TidemarkError, cluster.strays).match("reset.. has dropped the rules of carts[.]")
        pytest.raises(TidemarkError, cluster.move_home, "carts", "eu-west-1").match("reset.. has dropped")
        pathlib.Path("kept.json").write_text(json.dumps(cluster.home_counts("orders")["tables"][0]))
    pytest.raises(TidemarkError, start, homes={"orders": ["us-east-1"]}).match("homes: expected")
    pytest.raises(TidemarkError, start, regions=regions, homes={"orders": {"map": {"pk": "probe.py"}}}).match("py:1: ")
"""


def table(name, **more):
    return {"Type": "AWS::DynamoDB::GlobalTable", "Properties": {
        "TableName": name, "BillingMode": "PAY_PER_REQUEST", "Replicas": [{"Region": USA}, {"Region": EUROPE}],
        "StreamSpecification": {"StreamViewType": "NEW_AND_OLD_IMAGES"},
        "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}],
        "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}], **more}}


class Project(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp(prefix="tidemark-file-"))
        self.addCleanup(shutil.rmtree, self.folder)
        (self.folder / "infra").mkdir()
        money = table("money", MultiRegionConsistency="STRONG", GlobalTableWitnesses=[{"Region": WITNESS}])
        self.write("infra/tables.json", json.dumps({"Resources": {"Orders": table("orders"), "Money": money}}))
        self.write("infra/tenants.csv", "tenant,region\nacme,eu-west-1\nzed*,us-east-1\n")
        self.write("infra/cluster.yaml", CLUSTER)
        self.write("probe.py", PROBE)

    def write(self, name, text):
        (self.folder / name).write_text(text, encoding="utf-8")

    def read(self, name):
        return json.loads((self.folder / name).read_text())

    def call(self, *words, code=0, **variables):
        env = {**os.environ, "TIDEMARK_PROGRAMS": BUILD, "PYTHONPATH": f"{ROOT}/chaos/clients/python",
               "PYTHONDONTWRITEBYTECODE": "1", **variables}
        done = subprocess.run(words, cwd=self.folder, env=env, text=True, capture_output=True, timeout=3 * DEADLINE)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def scenario(self, cluster="{config: cluster.yaml}", more="", program=PROGRAM):
        self.write("infra/s.yaml", f"name: s\ncluster: {cluster}\nworkload: {{exec: {json.dumps(program)}}}\n"
                                   f"phases: [{{name: work, for: 2m}}]\n{more}")
        return "infra/s.yaml"


class Runs(Project):
    def assert_described(self):
        self.assertEqual(self.read("seen.json"), [RULES, [WITNESS], "STRONG", [7, 9, 2]])

    def assert_kept(self, homes):
        self.assertEqual([homes["rules"], homes["mode"], homes["settle_ms"]], [RULES, "reject", 0])

    def run_and_recheck(self, run, play):
        """`play` runs Tidemark, and returns something with its standard error."""
        self.write("infra/cluster.yaml", CLUSTER + "data: precious\nport: 1\nstore: postgresql://127.0.0.1:1/db\n")
        self.assertIn("left out: port, data, store (", play().stderr)
        self.assert_described()
        self.assertEqual(list(self.folder.rglob("precious")), [])
        shutil.rmtree(self.folder / "infra")
        self.call(TIDEMARK, "chaos", "recheck", run)

    def test_up(self):
        words = [TIDEMARK, "up", "--config=infra/cluster.yaml", "--json", "--port=0", "--control=127.0.0.1:0",
                 "--instant"]
        with subprocess.Popen(words, cwd=self.folder, stdout=subprocess.PIPE, text=True) as up:
            try:
                found = json.loads(up.stdout.readline())
                self.assertEqual(up.stdout.readline(), "ready\n")
                self.call(*PROGRAM, TIDEMARK_CONTROL=f"http://{found['control']}",
                          TIDEMARK_ENDPOINT=f"http://{found['endpoint']}")
            finally:
                up.terminate()
        self.assert_described()

    def test_drill(self):
        self.run_and_recheck("out/crash", lambda: Drill(self.folder, *SHORT, "--cluster", "infra/cluster.yaml", "--",
                                                        *PROGRAM, "forever").finish(PASS))

    def test_scenario(self):
        scenario = self.scenario(more="expect: {strays: 0}")
        self.run_and_recheck("out", lambda: self.call(TIDEMARK, "chaos", "run", scenario, "--out", "out"))

    def test_explore(self):
        self.call(TIDEMARK, "explore", "--config", "infra/cluster.yaml", "--faults", "refused", "--", *PROGRAM)
        self.assert_described()

    @unittest.skipUnless(shutil.which("node"), "Node is not installed")
    def test_node(self):
        self.assert_kept(json.loads(self.call("node", "-e", NODE, f"{ROOT}/chaos/clients/node", sys.executable).stdout))
        self.assert_described()

    @unittest.skipUnless(importlib.util.find_spec("pytest"), "pytest is not installed")
    def test_python(self):
        self.write("infra/pytest.ini", "[pytest]\ntidemark_config = cluster.yaml\n")
        self.write("infra/test_it.py", PYTEST)
        self.call(sys.executable, "-m", "pytest", "-p", "tidemark.pytest_plugin", "--tb=short", "infra")
        self.assert_kept(self.read("kept.json"))
        self.assert_described()

    def test_own_keys_of_a_scenario_win_and_its_texts_stay(self):
        words = [*PROGRAM[:1], "-c", "import probe  # \"quoted\" \\ {a: [b]} \u00e9"]
        self.write("infra/own.csv", "acme,eu-west-1\n\U0001f30a,us-east-1\n")
        self.scenario("{config: cluster.yaml, links: {default: {delay: 3ms}}}",
                      "homes: {orders: {rules: [eu-west-1], map: {pk: own.csv}}, carts: {map: {id: own.csv}}}", words)
        self.call(TIDEMARK, "chaos", "run", "infra/s.yaml", "--out", "out")
        self.assertEqual(self.read("seen.json")[::3], [[RULES[0], "pk=\U0001f30a:us-east-1", EUROPE], [3, 3, 3]])
        self.assertEqual(self.read("out/scenario.yaml")["workload"]["exec"], words)

    def test_a_built_in_workload_leaves_out_what_is_for_programs(self):
        self.write("s.yaml", "name: s\ncluster: {config: infra/cluster.yaml}\nphases: [{name: work, for: 1s}]\n")
        notes = self.call(TIDEMARK, "sim", "--scenario", "s.yaml", "--seeds", "2").stderr
        self.assertEqual(notes.count("left out: witness, homes, tables ("), 1, notes)


class Reading(Project):
    def check(self, *parts, code=1, **more):
        return self.call(TIDEMARK, "chaos", "check", self.scenario(*parts, **more), code=code).stderr

    def test_a_path_is_relative_to_the_file_whatever_the_working_directory_has(self):
        words = TIDEMARK, "drill", *SHORT, "--cluster", "infra/cluster.yaml", "--print", "--", "true"
        shutil.copy(self.folder / "infra/tables.json", self.folder)
        self.assertEqual(json.loads(self.call(*words).stdout)["cluster"]["tables"], ["infra/tables.json"])
        (self.folder / "infra/tables.json").unlink()
        self.assertIn("infra/tables.json", self.call(*words, code=2).stderr)

    def test_the_check_and_the_run_name_a_missing_region(self):
        self.check(f"{{regions: [{USA}, {EUROPE}], witness: {WITNESS}, tables: [infra/tables.json]}}", code=0)
        self.assertIn("not checked", self.check("{tables: [cdk.out]}", code=0))
        self.assertIn("replica in eu-west-1", self.check(f"{{regions: [{USA}], tables: [infra/tables.json]}}"))
        self.assertIn("money has a witness in us-west-2", self.check("{tables: [infra/tables.json]}"))
        done = self.call(TIDEMARK, "chaos", "run", "infra/s.yaml", code=2)
        self.assertIn("money has a witness in us-west-2", done.stdout + done.stderr)

    def test_mistakes_of_the_scenario_keep_their_lines(self):
        self.assertIn("s.yaml:8: expect.strayz", self.check(more="\n# limits\nexpect:\n  strayz: 0\n"))
        for path in "absent.yaml", "[a]", "~", "x" * 4097:
            self.assertIn("s.yaml:2: cluster.config: ", self.check(f"{{config: {path}}}"))
        self.assertIn("s.yaml:2: cluster.witness: ", self.check(f"{{regions: [{USA}], witness: {USA}}}"))
        self.write("infra/big.csv", "".join(f"{i:0>80},{USA}\n" for i in range(6000)))
        self.assertIn("too large", self.check(more="homes: {one: {map: {k: big.csv}}, two: {map: {k: big.csv}}}"))

    def test_mistakes_of_the_file_have_their_lines(self):
        self.write("infra/bad.csv", "acme,eu-west-1\nzed,mars\n")
        many = ", ".join(f"k{i}: tenants.csv" for i in range(17))
        for old, new, expected in (
                ("rtt: 4ms", "rtt: 4", "cluster.yaml:6: "), ("rtt: 4ms", "bandwidth: 1MB/s", "cluster.yaml:6: "),
                ("rtt: 4ms", "distribution: odd", "cluster.yaml:6: "), ("<->", " to ", "cluster.yaml:7: "),
                ("<->eu-west-1", "<->us-east-1", "cluster.yaml:7: "), ("<->eu", "<->ue", "cluster.yaml:7: "),
                ("delay:", "rtt:", "cluster.yaml:8: "), ("{pk: tenants.csv}", "tenants.csv", "cluster.yaml:10: "),
                ("pk: tenants.csv", many, "cluster.yaml:10: "), ("tenants", "absent", "cluster.yaml:10: "),
                ("tenants", "bad", "bad.csv:2: "), (WITNESS, f"{WITNESS}, us-east-2", "the one witness")):
            with self.subTest(new):
                self.write("infra/cluster.yaml", CLUSTER.replace(old, new))
                self.assertIn(expected, self.check())


if __name__ == "__main__":
    main()
