#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""POST /v1/tables loads the files of its body, and reads nothing else. Helpers without programs use that route."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

from lib.cluster import BUILD, DEADLINE, EUROPE, ROOT, TIDEMARK, USA, Client, Cluster, item, main, wait_until
from lib.processes import peak_kib

sys.path.insert(0, f"{ROOT}/chaos/clients/python")
import tidemark  # noqa: E402

ORDERS = Path(ROOT, "chaos/clients/examples/orders.yaml").read_text()
NAMED = "Parameters: {Name: {Type: String}}\n" + ORDERS.replace("TableName: orders", "TableName: !Ref Name")
MIB = 1 << 20


def service(name):
    table = "\n".join("  " + line for line in ORDERS.replace("TableName: orders", f'TableName: "{name}"').splitlines())
    return f"service: shop\nprovider: {{name: aws}}\nresources:\n{table}\n"


def post(cluster, body, path="/v1/tables", headers=None):
    control = Client(None, cluster.control_port)
    status, _, content = control.http("POST", path, body if isinstance(body, bytes) else json.dumps(body), headers)
    control.close()
    return status, json.loads(content)


class Route(unittest.TestCase):
    """The cluster has files and a variable that a body could name. Each of them would give a valid table."""

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in {"name.yml": "name: private", "items.json": '{"id": "private"}', "named.yaml": NAMED}.items():
            (self.folder / name).write_text(text)
        with mock.patch.dict(os.environ, TABLE="private"):
            self.cluster = self.enterContext(Cluster((USA, EUROPE), home=self.folder))

    def refused(self, status, text, body, **more):
        came, answer = post(self.cluster, body, **more)
        self.assertEqual(came, status, answer)
        self.assertIn(text, answer["error"])

    def tables(self):
        return self.cluster.client(EUROPE).call("ListTables")["TableNames"]

    def test_a_load_is_replicated_and_becomes_the_baseline(self):
        many = "".join(json.dumps({"id": f"{n}", "pad": "é" * 1000}) + "\n" for n in range(400))
        body = {"tables": {"a/named.yaml": "\ufeff" + NAMED}, "parameters": {"Name": "carts"}, "items": {"carts": {
            "many.json": many, "empty.json": "", "items.json": '{"Items": [{"id": {"S": "a"}}], "NextToken": "x"}'}}}
        self.assertGreater(len(json.dumps(body)), MIB)
        self.assertEqual(post(self.cluster, body), (200, {
            "tables": [{"name": "carts", "state": "loaded", "regions": [USA, EUROPE], "items": 401}],
            "notes": ["a/named.yaml:3: carts: items.json has only a part of a scan or batch"]}))
        self.assertEqual(self.cluster.client(EUROPE).get("carts", id="a"), item(id="a"))
        self.cluster.client(USA).put("carts", id="later")
        self.cluster.command("reset")
        self.assertEqual(len(self.cluster.client(USA).scan("carts")), 401)
        self.assertEqual(post(self.cluster, body)[1]["tables"], [{"name": "carts", "state": "kept"}])

    def test_a_body_cannot_name_the_files_or_variables_of_the_cluster(self):
        for variable in "env:TABLE", "file(name.yml):name", f"file({self.folder}/name.yml):name":
            for fallback in "", ", 'other'":
                self.refused(400, f"does not read ${{{variable}}}",
                             {"tables": {"serverless.yml": service(f"${{{variable}{fallback}}}")}})
        table = {"TableName": "orders", "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
                 "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}
        self.refused(400, "send the text of items.json",
                     {"tables": {"t.json": json.dumps({"Table": table, "ItemsPath": "items.json"})}})
        for name in "named.yaml", str(self.folder):
            self.refused(400, f"{name}:1: the file is empty", {"tables": {name: ""}})
        self.assertEqual(self.tables(), [])
        status, answer = post(self.cluster, {
            "tables": {"serverless.yml": service("${env:TABLE}")}, "parameters": {"env:TABLE": "given"},
            "items": {"given": {"items.json": "[]", str(self.folder): "[]"}}})
        self.assertEqual((status, self.tables(), self.cluster.client(USA).scan("given")), (200, ["given"], []), answer)

    def test_mistakes_and_limits(self):
        good = {"tables": {"orders.yaml": ORDERS}}
        for body in (b"", b"{", [], {}, {"tables": {}}, {"tables": ["orders.yaml"]}, {"tables": {"a": 1}},
                     {**good, "item": {}}, {**good, "items": []}, {**good, "items": {"orders": "items.json"}},
                     {**good, "items": {"orders=a": {"b": ""}}}, {**good, "parameters": {"a": 1}}):
            self.refused(400, 'expected {"tables"', body)
        self.refused(400, "bad.json:2: ", {**good, "items": {"orders": {"bad.json": '{"id": "a"}\n{"id": 1}'}}})
        self.refused(400, "define no table other", {**good, "items": {"other": {"a.json": ""}}})
        self.refused(400, "two different files", {**good, "items": {"orders": {"orders.yaml": "[]"}}})
        self.refused(400, "1 to 1024 bytes", {"tables": {"é" * 513: ORDERS}})
        self.refused(400, "é" * 400, {"tables": {"a" + "é" * 511: "nonsense"}})
        self.refused(400, "more than 2500 files", {**good, "items": {"orders": {f"{n}": "" for n in range(2500)}}})
        self.refused(413, "", b"", headers={"Content-Length": str(16 * MIB + 1)})
        self.refused(413, "more than 1048576 bytes", b" " * (MIB + 1), path="/v1/faults")
        self.assertEqual(self.tables(), [])
        self.cluster.command("region", "kill", EUROPE)
        self.refused(409, f"Region {EUROPE} is dead", good)

    def test_too_many_values_are_refused_before_they_have_a_tree(self):
        """A tree of this text takes 1.2 GB."""
        many = "[" + "{}," * 5_000_000 + "{}]"
        self.refused(400, "the file has too many values", {"tables": {"t.json": many}})
        self.assertLess(peak_kib(self.cluster.process.pid), 900 * 1024)
        self.refused(400, "the body has too many values", many.encode())
        (self.folder / "cdk.out").touch()
        (self.folder / "manifest.json").write_text(many[:4 * MIB])
        up = "up", "--port=0", "--control=127.0.0.1:0"
        for words in (*up, "--tables=."), (*up, "--auth=manifest.json"), (
                "access", "check", "manifest.json", "--control", self.cluster.control):
            done = subprocess.run([TIDEMARK, *words], cwd=self.folder, capture_output=True, text=True, timeout=DEADLINE)
            self.assertIn("too many values", done.stderr, words)

    def test_a_load_that_waits_leaves_the_control_api_free_and_ends_with_a_reset_or_a_stop(self):
        body = {"tables": {"orders.yaml": ORDERS}, "items": {"orders": {"a.json": '{"id": "a"}'}}}
        for ending, text in ("reset", "reset"), ("stop", "stopping"):
            self.assertEqual(self.tables(), [])
            self.cluster.command("api", "fail", USA, "--operations", "BatchWriteItem")
            with ThreadPoolExecutor() as pool:
                load = pool.submit(self.refused, 503, text, body)
                wait_until("the load has made its table", self.tables)
                self.refused(409, "another load", body)
                self.cluster.command(ending)
                load.result()

    def test_the_python_helper_needs_no_programs(self):
        helper = tidemark.attach(self.cluster.control, programs=self.folder)
        helper.load_tables(self.folder / "named.yaml", parameters={"Name": "carts"},
                           items={"carts": self.folder / "items.json"})
        self.cluster.client(USA, through_door=True).put("carts", id="later")
        self.assertEqual(helper.report().missing, 0)
        helper.reset()
        self.assertEqual(self.cluster.client(EUROPE).scan("carts"), [item(id="private")])
        self.assertRaisesRegex(tidemark.TidemarkError, "needs Tidemark's programs", helper.load_tables, self.folder)

    def test_the_programs_are_told_the_endpoint_of_attach(self):
        """A Region's own port stands for a port that a container has mapped: it is not the front door's."""
        helper = tidemark.attach(self.cluster.control, endpoint=self.cluster.endpoint(USA), programs=BUILD)
        self.assertRaisesRegex(tidemark.TidemarkError, f"does not answer at 127.0.0.1:{self.cluster.port(USA)}",
                               helper.load_tables, self.folder / "named.yaml")

    @unittest.skipUnless(shutil.which("node"), "node is not installed")
    def test_the_helper_for_node_needs_no_programs(self):
        script = """(async () => {
            const cluster = await require(process.argv[1]).attach(process.argv[2], { programs: '.' });
            await cluster.loadTables('named.yaml', { parameters: { Name: 'carts' }, items: { carts: 'items.json' } });
            await cluster.reset();
            await require('assert').rejects(cluster.loadTables('.'), /needs Tidemark's programs/);
        })()"""
        subprocess.run(["node", "-e", script, f"{ROOT}/chaos/clients/node", self.cluster.control], cwd=self.folder,
                       check=True, timeout=DEADLINE)
        self.assertEqual(self.cluster.client(EUROPE).scan("carts"), [item(id="private")])


if __name__ == "__main__":
    main()
