#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`tidemark up --store`, and the commands that treat rows in PostgreSQL otherwise than files."""

import concurrent.futures
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from lib import engine, notes, postgresql
from lib.cluster import BUILD, DEADLINE, EUROPE, JAPAN, ROOT, TIDEMARK, USA, Client, Cluster, main, wait_until
from lib.control import ask, data_of, reset
from lib.openapi_check import OpenApiCheck
from lib.processes import free_ports

sys.path.insert(0, os.path.join(ROOT, "chaos", "clients", "python"))
import tidemark  # noqa: E402

ANYWHERE = ("--port", "0", "--control", "127.0.0.1:0")
WITNESS = "us-west-2"


def keys(cluster, region=USA, table="orders"):
    return [found["pk"]["S"] for found in cluster.client(region, through_door=True).scan(table)]


def put(cluster, key, region=USA):
    cluster.client(region, through_door=True).put("orders", pk=key)


class StoreTest(unittest.TestCase):
    def setUp(self):
        self.data = self.enterContext(tempfile.TemporaryDirectory())
        self.server = engine.server()

    def cluster(self, regions=(USA,), *options, **more):
        return Cluster(regions, data=self.data, options=(*engine.store_options(self.data), *options), **more)

    def fill(self, cluster):
        for region in cluster.regions:
            cluster.client(region).create("orders")
            put(cluster, "old", region)

    def lose_volume(self):
        shutil.rmtree(f"{self.data}/regions")

    def up(self, *options, **variables):
        return subprocess.run([TIDEMARK, "up", *ANYWHERE, *options], env={**os.environ, **variables}, text=True,
                              capture_output=True, timeout=DEADLINE, check=False)


class Starting(StoreTest):
    def test_refusals_come_before_any_process_and_show_no_password(self):
        url, secret = self.server.url(), self.server.url("me:hush")
        for told, options, variables in (
                ("has a password", ["--store", f"{USA}={secret}"], {}),
                ("has a password", [], {"TIDEMARK_UP_STORE": f"{url},{EUROPE}={url}?%70assword=hush"}),
                ("1 to 40", ["--store", url, "--store-name", "n" * 41], {}),
                ("can't be used with --store", ["--store", url, "--discard-damaged-store"], {})):
            done = self.up("--data", f"{self.data}/never", *options, **variables)
            self.assertEqual(done.returncode, 2, done)
            self.assertIn(told, done.stderr)
            self.assertNotIn("hush", done.stdout + done.stderr)
        self.assertEqual(os.listdir(self.data), [])

    def test_engines_side_by_side_and_no_silent_switch(self):
        url, address = self.server.url(), self.server.primary.address
        options = "--store", f"{EUROPE}={url}", "--store-name", engine.store_name(self.data)
        with Cluster((USA, EUROPE), data=self.data, options=options) as cluster:
            self.assertEqual(len([line for line in cluster.output if f"PostgreSQL at {address}" in line]), 1)
            self.assertEqual([region.get("store") for region in ask(cluster, "GET", "/v1/status")["regions"]], [
                None, {"engine": "postgresql", "hosts": address, "server": address,
                       "schema": engine.schema(self.data, EUROPE), "synchronous_standby": False}])
            for told in "\n".join(cluster.output), cluster.command("status"):
                self.assertEqual(told.count(f" {EUROPE}: PostgreSQL has no synchronous standby"), 1)
            self.assertRegex(cluster.command("status"), rf"{EUROPE} .* PostgreSQL at {address}, schema t")
            refusal = ask(cluster, "POST", f"/v1/regions/{EUROPE}/restart", {"discard_damaged_store": True}, 409)
            self.assertIn("is for LevelDB", refusal["error"])
        for told, options in ("rows are in PostgreSQL", []), ("holds a LevelDB store", ["--store", url]):
            done = self.up("--data", data_of(cluster), *options)
            self.assertEqual(done.returncode, 1, done)
            self.assertRegex(done.stderr, rf"^tidemark: .*{told}.*\n$")
        done = self.up("--data", data_of(cluster), "--regions", EUROPE, "--store", url, "--store-name", "mistyped")
        self.assertRegex(done.stderr, "has no tables.*Check --store-name")
        self.assertNotIn("region restart", done.stderr)

    def test_a_refused_role_is_told_what_it_lacks_and_warned_once(self):
        self.server.psql("CREATE ROLE guest LOGIN")
        passwords = Path(self.data, "pgpass")
        passwords.write_text("")
        passwords.chmod(0o644)
        done = self.up("--regions", USA, "--store", self.server.url("guest"), PGPASSFILE=str(passwords))
        self.assertEqual(done.stderr.count("WARNING: password file"), 1, done.stderr)
        self.assertIn("GRANT CREATE", done.stderr)

    def test_a_new_volume_finds_its_tables_and_loads_none_again(self):
        file, items = Path(self.data, "orders.json"), Path(self.data, "items.json")
        file.write_text(json.dumps({"TableName": "orders", "BillingMode": "PAY_PER_REQUEST",
                                    "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}],
                                    "AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}]}))
        items.write_text('{"Item": {"pk": {"S": "loaded"}}}\n')
        options = "--tables", file, "--items", f"orders={items}"
        with self.cluster((USA, EUROPE), *options, witnesses=[WITNESS]) as cluster:
            self.assertTrue(os.path.exists(data_of(cluster, WITNESS, "CURRENT")))
            cluster.make_global("orders", create=False)
            cluster.client(USA).delete("orders", pk="loaded")
            put(cluster, "old")
        self.lose_volume()
        with self.cluster() as cluster:
            for words in (), ("--table", "orders"):
                self.assertIn(f"{EUROPE} has a replica, but is not in",
                              cluster.command("wait", "converged", *words, status=3))
            cluster.command("wait", "converged", "--regions", USA)
            for told in cluster.log_tail(), cluster.command("status"):
                self.assertIn(f"table orders has a replica in {EUROPE}, which is not in this cluster", told)
        with self.cluster((USA, EUROPE), *options) as cluster:
            put(cluster, "new", EUROPE)
            cluster.wait_converged("orders")
            self.assertEqual(keys(cluster), ["new", "old"])

    def test_the_rows_outlast_the_temporary_directory_of_the_helper(self):
        options = {"regions": [USA], "store_name": engine.store_name(self.data), "programs": BUILD}
        with tidemark.start(store={USA: self.server.url()}, **options) as cluster:
            Client(USA, int(cluster.endpoint.rpartition(":")[2])).create("orders")
        with self.cluster() as cluster:
            self.assertEqual(keys(cluster), [])

    def test_a_detached_start_tells_why_it_waits(self):
        address = f"127.0.0.1:{free_ports(1)}"
        told = Path(self.data, "told")
        with told.open("w") as file:
            up = subprocess.Popen([TIDEMARK, "up", *ANYWHERE, "--regions", USA, "--detach", "--data", self.data,
                                   "--store", f"postgresql://me@{address}/none"], stderr=file)
        try:
            for words in "Connection refused", f"region {USA} waits for PostgreSQL at {address}":
                wait_until(f"it says '{words}'", lambda: words in told.read_text())
        finally:
            os.kill(int(Path(self.data, "tidemark.lock").read_text()), signal.SIGTERM)
        self.assertEqual(up.wait(DEADLINE), 1)


class Commands(StoreTest):
    def test_a_reset_keeps_the_rows_that_the_server_had(self):
        with self.cluster((USA, EUROPE)) as cluster:
            self.fill(cluster)
        self.lose_volume()
        with self.cluster() as cluster:
            for region in USA, EUROPE:  # Europe is started on demand, after the baseline
                put(cluster, "dropped", region)
            ask(cluster, "POST", f"/v1/regions/{USA}/wipe")
            ask(cluster, "POST", f"/v1/regions/{USA}/restart")
            self.assertEqual(cluster.client(USA).call("ListTables")["TableNames"], [])
            reset(cluster)
            self.assertEqual([keys(cluster, USA), keys(cluster, EUROPE)], [["old"], ["old"]])
            put(cluster, "taken")
            pid = cluster.pid(USA)
            ask(cluster, "POST", "/v1/baseline")
            self.assertEqual(cluster.pid(USA), pid)
            put(cluster, "dropped")
            reset(cluster)
            self.assertEqual(keys(cluster), ["old", "taken"])

    def test_a_slow_server_blocks_nothing_and_the_next_up_finishes_the_reset(self):
        with self.cluster() as cluster, concurrent.futures.ThreadPoolExecutor() as pool:
            self.fill(cluster)
            ask(cluster, "POST", "/v1/baseline")
            put(cluster, "dropped")
            self.server.primary.hang()
            try:
                pool.submit(reset, cluster)
                wait_until("the restore is due", lambda: os.path.exists(data_of(cluster, f"{USA}.due-restore")))
                ask(cluster, "GET", "/v1/health", status=None)
                cluster.kill()
            finally:
                self.server.primary.resume()
        with self.cluster() as cluster:
            self.assertEqual(keys(cluster), ["old"])

    def test_no_reset_without_a_whole_baseline(self):
        kept = f"{engine.schema(self.data, USA)}.kept"
        with self.cluster(resets=False) as cluster:
            self.fill(cluster)
            cluster.command("tables", "save", f"{self.data}/saved")
            cluster.command("tables", "load", f"{self.data}/saved")
            self.assertIn("--allow-reset", ask(cluster, "POST", "/v1/reset", status=409)["error"])
            self.assertEqual(ask(cluster, "POST", "/v1/baseline"), {"taken": False})
        self.server.psql(f"CREATE VIEW {kept} AS SELECT 1")  # there is no copy, and now none can be made
        with self.cluster() as cluster:
            self.assertIn("could not be copied", ask(cluster, "POST", "/v1/baseline", status=409)["error"])
            self.assertIn("lacks the rows", ask(cluster, "POST", "/v1/reset", status=500)["error"])
            self.assertEqual(keys(cluster), ["old"])

    def test_no_reset_to_the_copy_of_another_cluster(self):
        with self.cluster() as cluster, tempfile.TemporaryDirectory() as other:
            self.fill(cluster)
            ask(cluster, "POST", "/v1/baseline")
            put(cluster, "new")
            os.kill(cluster.pid(USA), signal.SIGTERM)  # the next owner need not wait after an orderly end
            wait_until("its end", lambda: cluster.status()["regions"][0]["state"] == "dead")
            with Cluster((USA,), data=other, options=engine.store_options(self.data)) as second:
                ask(second, "POST", "/v1/baseline")
            cluster.command("reset", status=1)
            self.assertIn("Another cluster", cluster.log_tail())

    def test_a_forgotten_region_lists_its_rows_and_sets_them_aside(self):
        with self.cluster((USA, JAPAN)) as cluster:
            self.fill(cluster)
            ask(cluster, "POST", f"/v1/regions/{JAPAN}/kill")
            report = ask(cluster, "POST", f"/v1/regions/{JAPAN}/forget")
            self.assertEqual(report["lost"]["only_there"], [{"table": "orders", "items": 1}])
            notes.one(cluster.command("report", "--json"), "data_lost", region=JAPAN, why="forgotten")
            schema = engine.schema(self.data, JAPAN)
            count = self.server.psql(f"SELECT count(*) FROM {schema}.rows")
            ask(cluster, "POST", f"/v1/regions/{JAPAN}/restart", {"empty": True})
            self.assertEqual(cluster.client(JAPAN).call("ListTables")["TableNames"], [])
            aside = re.search(rf"set aside as ({schema}\.\w+)", cluster.log_tail())[1]
            self.assertEqual(self.server.psql(f"SELECT count(*) FROM {aside}"), count)

    def test_a_store_that_comes_back_older_has_lost_its_newest_writes(self):
        schema, older = engine.schema(self.data, EUROPE), f"{self.data}/older"
        options = "--store", f"{EUROPE}={self.server.url()}", "--store-name", engine.store_name(self.data)
        with Cluster((USA, EUROPE), data=self.data, options=options) as cluster:
            def command(verb):
                for region in cluster.regions:
                    ask(cluster, "POST", f"/v1/regions/{region}/{verb}")

            def lost():
                return sorted((write["region"], write["key"]["pk"]["S"], write["why"])
                              for write in ask(cluster, "GET", "/v1/lost")["lost"])

            cluster.make_global("orders")
            put(cluster, "old")
            cluster.wait_converged("orders")
            command("kill")
            shutil.copytree(data_of(cluster, USA), older, ignore=shutil.ignore_patterns("LOCK"))
            self.server.psql(f"CREATE TABLE {schema}.older AS TABLE {schema}.rows")
            command("restart")
            for region in cluster.regions:
                put(cluster, region, region)
            cluster.wait_converged("orders")
            command("kill")
            for file in Path(data_of(cluster, USA)).iterdir():
                if file.name != "LOCK":  # the harness would notice another one
                    file.unlink()
            shutil.copytree(older, data_of(cluster, USA), dirs_exist_ok=True)
            self.server.psql(f"TRUNCATE {schema}.rows", f"INSERT INTO {schema}.rows TABLE {schema}.older")
            command("restart")
            self.assertEqual(lost(), [(region, region, "lost_with_disk") for region in (EUROPE, USA)])
            self.assertIn("lost so far: 2 acknowledged writes", cluster.command("rpo", status=1))


class Waiting(StoreTest):
    def test_status_tells_why_writes_wait_and_a_second_cluster_is_no_spare(self):
        # The server is this case's own, because its commits wait.
        server = self.enterContext(postgresql.Servers())
        options = "--store", server.url()
        with Cluster((USA,), "fsync", self.data, options=options, resets=False) as cluster, \
                concurrent.futures.ThreadPoolExecutor() as pool:
            def shows(words):
                wait_until(f"status says '{words}'", lambda: words in cluster.command("status"), poll=0.3)
                OpenApiCheck().component("Status", cluster.status())

            self.fill(cluster)
            second = pool.submit(self.up, "--regions", USA, *options)
            server.primary.configure(synchronous_standby_names="nobody")
            wait_until("the Region knows", lambda: cluster.region_status(USA)["store"].get("synchronous_standby"))
            written = pool.submit(put, cluster, "late")
            shows("s for PostgreSQL; check that a synchronous standby answers")
            wait_until("the log warns", lambda: "a write has waited" in cluster.log_tail())
            server.primary.configure(synchronous_standby_names="")
            written.result()
            self.assertEqual(second.result().returncode, 1)
            self.assertRegex(second.result().stderr,
                             r"can't start: .*client 127\.0\.0\.1, connected at 2.*another --store-name")
            server.primary.kill()
            shows("Connection refused")


if __name__ == "__main__":
    main()
