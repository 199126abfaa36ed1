#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Slow, stalled and half-failed Regions, and dns.fail outside a sandbox: what a client sees, and what reports count."""

import collections
import contextlib
import json
import select
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lib import scripted_run
from lib.cluster import (DEADLINE, EUROPE, ROOT, TIDEMARK, USA, Client, ClusterTest, Unknown, authorization,
                         item, main, wait_until)

sys.path.insert(0, f"{ROOT}/chaos/clients/python")
import tidemark  # noqa: E402

FAULTS = {"delay": ("api.delay", {"delay": "1h"}), "cut": ("client.block", {}),
          "blackhole": ("client.block", {"how": "blackhole"}), "stall": ("client.block", {"how": "stall"}),
          "applied": ("api.error", {"applied": True}), "html": ("api.error", {"form": "html"})}
CARRIED_OUT = "delay", "stall", "applied"
HEADERS = {"content-type": "application/x-amz-json-1.0", "x-amz-target": "DynamoDB_20120810.UpdateItem",
           "authorization": authorization(USA)}


def increment(key):
    return {"TableName": "orders", "Key": item(pk=key), "UpdateExpression": "ADD n :one",
            "ExpressionAttributeValues": {":one": {"N": "1"}}}


class Degraded(ClusterTest):
    regions, options = (USA, EUROPE), ("--tls", "auto")

    def setUp(self):
        self.helper = tidemark.attach(self.cluster.control)
        self.addCleanup(self.helper.reset)
        self.door = self.client(through_door=True)
        self.door.create("orders")

    def begin(self, name, **more):
        verb, keys = FAULTS[name]
        return self.helper.fault(verb, region=USA, **{**keys, **more})

    def count(self, key):
        """Asks the Region's own port, which these faults skip."""
        found = self.client().get("orders", pk=key)
        return int(found["n"]["N"]) if found else 0

    def send(self, *keys):
        """Opens a connection, and sends an increment of each key."""
        connection = self.enterContext(socket.create_connection(("127.0.0.1", self.cluster.front), DEADLINE))
        head = "POST / HTTP/1.1\r\nhost: a\r\n" + "".join(f"{name}: {value}\r\n" for name, value in HEADERS.items())
        for body in (json.dumps(increment(key)) for key in keys):
            connection.sendall(f"{head}content-length: {len(body)}\r\n\r\n{body}".encode())
        return connection

    def faults(self):
        return self.helper.request("GET", "/v1/faults")["faults"]

    def journal(self):
        lines = map(json.loads, subprocess.check_output(
            [TIDEMARK, "journal", "--json", "--control", self.cluster.control], timeout=DEADLINE).splitlines())
        return [line for line in lines if line.get("operation") == "UpdateItem" and not line.get("under_way")]


def read_rest(connection):
    rest = b""
    with contextlib.suppress(ConnectionResetError):
        while more := connection.recv(4096):
            rest += more
    return rest


class Clients(Degraded):
    def curl(self, key, scheme, version):
        process = self.enterContext(subprocess.Popen(
            ["curl", "-sN", "-D-", "--noproxy", "*", "--cacert", self.cluster.ca_file(), "-m", str(DEADLINE), version,
             *(f"-H{name}: {value}" for name, value in HEADERS.items()), "-d", json.dumps(increment(key)),
             f"{scheme}://127.0.0.1:{self.cluster.endpoint_port(USA)}"], stdout=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        return process

    def test_each_fault_over_each_protocol(self):
        cases = (("delay", {"delay": "50ms"}, r"200.*\n\n\{\}$"), ("stall", {}, r"200.*length: 2\n(.+\n)?\n$"),
                 ("applied", {}, "500.*InternalServerError"), ("html", {}, "503.*text/html.*<html>"),
                 ("cut", {"percent": 99.999}, None))
        for scheme, version, spoken in (("http", "--http1.1", "1.1"), ("https", "--http1.1", "1.1"),
                                        ("http", "--http2-prior-knowledge", "2"), ("https", "--http2", "2")):
            for name, more, expected in cases:
                with self.subTest(key := f"{name} {scheme} {version}"):
                    with self.begin(name, **more):
                        began = time.monotonic()
                        curl = self.curl(key, scheme, version)
                        first_line = curl.stdout.readline()
                    self.assertRegex(first_line + curl.stdout.read(),
                                     f"(?si)^HTTP/{spoken} {expected}" if expected else "^$")
                    self.assertEqual((curl.wait() != 0, self.count(key)),
                                     (name in ("stall", "cut"), int(name in CARRIED_OUT)))
                    self.assertNotEqual(curl.returncode, 7, "connecting has failed")
                    if name == "delay":
                        self.assertGreaterEqual(time.monotonic() - began, 0.05)

    def test_the_command_delays_what_it_names_until_it_is_ended(self):
        self.door.create("other")
        for end in (f"api heal {USA}", "heal", f"fault end command:api.delay:{USA}"):
            self.cluster.command(*f"api delay {USA} 1h --jitter 2s --table orders --operations UpdateItem".split())
            self.assertIn("a delay of 3600000 ms with 2000 ms of jitter", self.cluster.command("status"))
            self.assertEqual([fault["verb"] for fault in self.faults()], ["api.delay"])
            connection = self.send(end)
            wait_until("the write is carried out", lambda end=end: self.door.get("orders", pk=end))
            self.door.call("UpdateItem", **{**increment("a"), "TableName": "other"})
            self.assertFalse(select.select([connection], [], [], 0)[0])
            self.cluster.command(*end.split())
            self.assertIn(b" 200 ", connection.recv(4096))
            self.assertEqual(self.faults(), [])

    def test_api_heal_and_a_reset_end_them(self):
        for name in "delay", "applied", "html":
            self.begin(name)
        self.cluster.command("api", "heal", USA)
        self.door.put("orders", pk="a")
        self.cluster.command("api", "delay", USA, "1h")
        self.helper.reset()
        self.door.create("orders")

    def test_a_stalled_pipeline_gets_one_head_and_nothing_else(self):
        for end in self.helper.reset, lambda: self.helper.kill(USA):
            self.begin("stall")
            connection = self.send("a", "b")
            head = connection.recv(4096)
            end()
            self.assertEqual((head + read_rest(connection)).partition(b"\r\n\r\n")[1:], (b"\r\n\r\n", b""))

    def test_a_delayed_response_dies_with_its_region(self):
        self.begin("delay")
        connection = self.send("a")
        wait_until("the write is carried out", lambda: self.count("a"))
        self.helper.kill(USA)
        self.assertEqual(read_rest(connection), b"")

    def test_an_applied_batch_fails_whole(self):
        self.begin("applied", error="ServiceUnavailableException")
        puts = [{"PutRequest": {"Item": item(pk=key, n=1)}} for key in "abc"]
        self.assertEqual(self.door.raw("BatchWriteItem", {"RequestItems": {"orders": puts}})[0], 503)
        self.assertEqual([self.count(key) for key in "abc"], [1, 1, 1])

    def test_a_block_draws_once_for_each_request(self):
        self.begin("cut", percent=50)
        served = 0
        for _ in range(400):
            with contextlib.suppress(Unknown):
                self.door.call("UpdateItem", **increment("a"))
                served += 1
        self.assertAlmostEqual(served, 200, delta=65)
        self.assertEqual(self.count("a"), served)

    def test_dns_fail_closes_and_refuses_connections(self):
        client = self.enterContext(contextlib.closing(Client(USA, self.cluster.endpoint_port(USA))))
        client.put("orders", pk="a")
        with self.helper.fault("dns.fail", region=USA):
            self.assertEqual(read_rest(client.connection.sock), b"")
            self.assertRaisesRegex(Unknown, "ConnectionRefused", client.put, "orders", pk="a")
            self.assertRaises(Unknown, self.door.put, "orders", pk="a")
        client.put("orders", pk="a")

    def test_refusals(self):
        for verb, keys, text in (("partition", {"shape": "one", "how": "stall"}, "how: cut"),
                                 ("api.error", {"applied": True, "error": "ThrottlingException"}, "nothing was done"),
                                 ("api.error", {"form": "html", "error": "InternalServerError"}, "names no error"),
                                 ("api.delay", {"delay": "1s", "jitter": "500us"}, "whole milliseconds")):
            self.assertRaisesRegex(tidemark.TidemarkError, text, self.helper.fault, verb, region=USA, **keys)
        for words in ("delay R", "delay R 0", "delay R 2h", "delay R 1s --jitter x", "fail R --jitter 1s",
                      "delay R 1s --error InternalServerError", "delay R 1s --key a"):
            self.cluster.command("api", *words.replace("R", USA).split(), status=2)
        self.assertEqual(self.faults(), [])

    def test_the_journal_has_what_the_client_got_and_how_long_it_waited(self):
        for done, (name, *expected) in enumerate((("delay", "untold", 200), ("stall", "untold", 200),
                                                  ("applied", "untold", 500), ("html", "not_done", 503))):
            with self.subTest(name), self.begin(name), self.begin("delay", delay="50ms"):
                began_ns = time.monotonic_ns()
                connection = self.send(name)
                if name == "delay":
                    wait_until("the write is carried out", lambda: self.count("delay"))
                    self.assertFalse(select.select([connection], [], [], 0.2)[0])
                else:
                    connection.recv(4096)
                connection.close()
                line, = wait_until("it has a line", lambda done=done: self.journal()[done:])
                self.assertEqual([line["outcome"], line["status"], line["grade"]], [*expected, "bad"])
                waited_ns = line.get("left_ns", line["end_ns"]) - line["start_ns"]
                self.assertTrue(50e6 <= waited_ns <= time.monotonic_ns() - began_ns, line)

    def test_a_delay_that_hit_nothing_has_tested_no_failover(self):
        self.cluster.make_global("orders", create=False)
        self.door.put("orders", pk="a")
        for table, code in ("absent", 3), ("orders", 0):
            self.cluster.command("api", "delay", USA, "5ms", "--table", table)
            self.door.put("orders", pk="a")
            with self.cluster.operation():
                self.client(EUROPE, through_door=True).put("orders", pk="b")
            report = self.cluster.command("report", "--json", "--failover", "1h", status=code)
            self.assertEqual("stops_missed" in json.dumps(report), table == "absent")


class Counts(Degraded):
    def test_missing_and_repeated_writes_match_the_programs_record(self):
        """Each increment gets two tries. No write replicates, so the wipe loses all that were acknowledged."""
        def write(key):
            with contextlib.closing(Client(USA, self.cluster.front, timeout=3)) as client:
                for attempt in 1, 2:
                    with contextlib.suppress(Unknown):
                        headers = {"amz-sdk-invocation-id": key, "amz-sdk-request": f"attempt={attempt}"}
                        if client.raw("UpdateItem", increment(key), headers)[0] == 200:
                            return attempt
            return None

        keys = [str(number) for number in range(60)]
        for name in FAULTS:
            with self.subTest(name), ThreadPoolExecutor(len(keys)) as pool:
                self.helper.reset()
                self.cluster.make_global("orders")
                self.helper.isolate(USA)
                with self.begin(name, percent=50):
                    tries = collections.Counter(pool.map(write, keys))
                self.assertEqual(set(tries), {1, 2, None})
                repeated = sum(self.count(key) == 2 for key in keys)
                self.assertEqual(repeated, tries[2] + tries[None] if name in CARRIED_OUT else 0)
                self.helper.wipe(USA)
                report = self.helper.report().answer
                self.assertEqual((report["figures"]["missing"], report["figures"]["repeated_writes"]),
                                 (tries[1] + tries[2], repeated))

    def test_responses_beyond_the_memory_limit_are_dropped(self):
        for key in range(40):
            self.door.put("orders", pk=str(key), pad="x" * 390_000)

        def read():
            with contextlib.closing(Client(USA, self.cluster.front)) as client:
                client.raw("BatchGetItem", {"RequestItems": {"orders": {"Keys": [item(pk=str(k)) for k in range(40)]}}})
        with ThreadPoolExecutor(19) as pool, self.begin("delay"):  # 17 of these responses fit into 256 MiB
            reads = [pool.submit(read) for _ in range(19)]
            wait_until("two are dropped", lambda: sum(one.done() for one in reads) == 2)
            self.client(EUROPE, through_door=True).call("ListTables")
        self.assertEqual(sum(isinstance(one.exception(), Unknown) for one in reads), 2)


class Scenarios(unittest.TestCase):
    def test_each_of_these_faults_is_a_stop(self):
        def fail_over(run, verb, keys):
            run.begin()
            run.make_global("orders")
            run.client(USA).put("orders", pk="a")
            began = time.monotonic()
            run.command("fault", verb, f"region={USA}", *(f"{key}={value}".lower() for key, value in keys.items()))
            with contextlib.closing(run.client(USA, timeout=0.5)) as client, contextlib.suppress(Unknown):
                self.assertGreaterEqual(client.raw("UpdateItem", increment("b"))[0], 500)
            run.client(EUROPE).call("UpdateItem", **increment("b"))
            waited = time.monotonic() - began
            run.command("fault", "end")
            run.finish()
            self.assertTrue(run.figures["failed_over"])
            self.assertLess(run.figures["takeover"], waited)
        for verb, keys in *(FAULTS[name] for name in (*CARRIED_OUT, "html")), ("dns.fail", {}):
            with self.subTest(verb, **keys):
                scripted_run.play([], fail_over, verb, keys)

    def test_a_failed_condition_confirms_only_its_own_write(self):
        def fail_over(run, retried_value):
            def put(region, value):
                return run.client(region).raw("PutItem", {"TableName": "orders", "Item": item(pk="b", value=value),
                                                          "ConditionExpression": "attribute_not_exists(pk)"})[0]
            run.begin()
            run.client(USA).put(run.make_global("orders"), pk="a")
            run.command("fault", "api.error", f"region={USA}", "applied=true")
            self.assertEqual([put(USA, 1), put(USA, 1)], [500, 500])
            run.command("wait", "converged")
            self.assertEqual(put(EUROPE, retried_value), 400)
            run.command("fault", "end")
            run.client(USA).put("orders", pk="c")
            run.finish()
            return run.figures["failed_over"]
        self.assertEqual([scripted_run.play([], fail_over, value) for value in (1, 2)], [True, None])

    def test_a_built_in_workload_meets_each_fault_and_the_simulator_refuses(self):
        def play(name, mode):
            verb, keys = FAULTS[name]
            fault = {"at": "0s", "for": "3s", "do": verb, "region": USA, "percent": 80, **keys}
            scenario = {"name": name, "cluster": {"mode": mode, "durability": "os"},
                        "workload": {"kind": "swap-register", "keys": 10, "rate": "100/s", "timeout": "500ms"},
                        "phases": [{"until": {"writes": 3}}, {"for": "4s", "faults": [fault]}]}
            with tempfile.TemporaryDirectory() as folder:
                Path(folder, "s.json").write_text(json.dumps(scenario))
                run, simulated = (subprocess.run([TIDEMARK, *words.split(), "s.json"], cwd=folder, text=True,
                                                 capture_output=True, timeout=3 * DEADLINE, check=False)
                                  for words in ("chaos run --out run", "sim --scenario"))
                self.assertEqual(run.returncode, 0, run)
                self.assertTrue(json.loads(Path(folder, "run/result.json").read_text())["faults"][0]["effective"])
                self.assertRegex(simulated.stdout + simulated.stderr, "(?s)can't be simulated.*front door")
        with ThreadPoolExecutor(3) as pool:
            list(pool.map(play, FAULTS, ("strong", "eventual") * 3))


if __name__ == "__main__":
    main()
