#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Old and current SDKs under `--sandbox`, without an endpoint and as an ordinary user. Each starts through guarded(),
which first requires a network with only loopback."""

import json
import os
import shlex
import subprocess
import unittest
from pathlib import Path
from types import SimpleNamespace

from lib.cluster import EUROPE, PROGRAMS, USA, Client, item, main, wait_until
from lib.drill import Drill
from lib.lambda_command import HANDLERS, PYTHON_PATH
from lib.processes import free_ports
from lib.runs import PASS
from lib.sandbox import Workplace, guarded
from lib.sdk_examples import (ENVIRONMENT, INSTALLED, build, compile_go, compile_java, documented_errors, needs_sdks,
                              wait_for_outcome)
from lib.stacks import TABLES

OLD = Path(PROGRAMS, "old_sdks")
CLUSTER = {"regions": [USA, EUROPE], "tables": ["tables.yaml"],
           "homes": {"orders": {"rules": [f"pk=usa-*:{USA}", EUROPE]}}}


def client_at(address, region=None):
    return Client(region, int(address.rpartition(":")[2]))


@needs_sdks
class Sdks(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.place = Workplace(SimpleNamespace(addCleanup=cls.addClassCleanup, enterContext=cls.enterClassContext))
        folder, add = cls.place.folder, cls.place.add
        cls.current = build(folder, add)
        cls.old = {"JavaScript v2": [*cls.current["JavaScript"][:-1], add(OLD / "put_orders_v2.mjs")],
                   "Go v1": compile_go(OLD, folder),
                   "Java v1": compile_java(OLD / "PutOrdersV1.java", add(INSTALLED / "java-v1"), folder)}
        (folder / "tables.yaml").write_text(Path(TABLES).read_text().replace("Name: id", "Name: pk"))
        (folder / "cluster.yaml").write_text(json.dumps(CLUSTER))
        cls.errors = documented_errors()["dns.fail"]
        assert cls.errors.keys() == {*cls.current, *cls.old} - {"older Java"}

    def fifo(self, name, mode):
        """Opens both ends of a new pipe, so that the test need not wait for the program."""
        path = self.place.folder / name
        os.mkfifo(path)
        self.addCleanup(path.unlink)
        path.chmod(0o666)
        return self.enterContext(open(os.open(path, os.O_RDWR), mode))

    def start_drill(self, *clients):
        """Returns the program of each (SDK, Region). The outage begins with the first write of a key usa-*."""
        programs, script = [], 'echo "$TIDEMARK_ENDPOINT $TIDEMARK_CONTROL" >addresses\n'
        for n, (name, region) in enumerate(clients):
            words = [*self.old[name], region] if name in self.old else [*self.current[name], "aws", region]
            programs.append(SimpleNamespace(stdin=self.fifo(f"in{n}", "w"), stdout=self.fifo(f"out{n}", "r")))
            script += f"{shlex.join(guarded(*words))} <in{n} >out{n} &\n"
        addresses = self.place.folder / "addresses"
        self.addCleanup(addresses.unlink, missing_ok=True)
        self.drill = self.enterContext(Drill(
            self.place, "--sandbox", "--cluster", "cluster.yaml", "--lose", USA, "--before", "100ms", "--for", "10s",
            "--after", "3s", "--instant", "--", *guarded("sh", "-c", script + "wait"), env={"AWS_MAX_ATTEMPTS": "1"},
            out=None))
        wait_until("the drill starts", lambda: self.drill.has_ended() or addresses.exists() and addresses.read_text())
        self.assertFalse(self.drill.has_ended(), self.drill.printed)
        self.door, self.control = addresses.read_text().split()
        return programs

    def test_each_writes_in_a_drill(self):
        home, *programs = self.start_drill(("Go v1", USA), *((name, EUROPE) for name in self.errors))
        keys = [name.replace(" ", "-") for name in self.errors]
        for key, program in zip(keys, programs):
            wait_for_outcome(program, ["written"], key)
        self.assertCountEqual(client_at(self.door, EUROPE).scan("orders"), [item(pk=key) for key in keys])
        wait_for_outcome(home, ["written"], "usa-1")
        wait_for_outcome(home, ["connection refused"], "usa-1")
        wait_for_outcome(programs[0], ["written"], "usa-2")
        wait_for_outcome(home, ["written"], "usa-3")
        self.drill.finish(PASS)

    def test_each_raises_the_lookup_error_of_the_manuals_table(self):
        healthy, *programs = self.start_drill(("Go", EUROPE), *((name, USA) for name in self.errors))
        fault = json.dumps({"do": "dns.fail", "region": USA})
        status, _, body = client_at(self.control).http("POST", "/v1/faults", fault)
        self.assertEqual(status, 200, body)
        for (name, words), program in zip(self.errors.items(), programs):
            with self.subTest(name):
                wait_for_outcome(program, words)
        wait_for_outcome(healthy, ["written"])


@needs_sdks
class OtherServices(unittest.TestCase):
    def sqs(self, operation, **members):
        signature = f"AWS4-HMAC-SHA256 Credential=a/20260101/{USA}/sqs/aws4_request, SignedHeaders=host, Signature=0"
        status, _, body = Client(USA, self.port).raw(f"AmazonSQS.{operation}", members, {"Authorization": signature})
        self.assertEqual(status, 200, body)
        return json.loads(body)

    def order(self, name, *options):
        """Sends an order to a service on a new cluster, and returns the status. The table must have the order."""
        up = self.place.start(
            "up", "--sandbox", *options, "--json", "--port", "0", "--control", "127.0.0.1:0", "--switch", "0",
            "--instant", "--regions", f"{USA},{EUROPE}", "--tables", "tables.yaml", "--service", shlex.join(guarded(
                "boto3/bin/python", "-m", "tidemark._serve", "--timeout=30", "POST /orders/{id}=queued.create")),
            env={"PYTHONPATH": "python", "AWS_MAX_ATTEMPTS": "1", "QUEUE_URL": self.queue,
                 "AWS_ENDPOINT_URL_SQS": f"http://127.0.0.1:{self.port}"})
        ready = json.loads(next(line for line in up.stdout if line.startswith("{")))
        status = client_at(ready["service_url"]).http("POST", f"/orders/{name}")[0]
        self.assertEqual(client_at(ready["endpoint"], USA).get("orders", id=name), item(id=name))
        return status

    def test_a_service_reaches_motos_sqs_only_through_an_allowed_port(self):
        self.place, self.port = Workplace(self), free_ports(1)
        for source in INSTALLED / "boto3", PYTHON_PATH, f"{HANDLERS}/queued.py", TABLES:
            self.place.add(source)
        moto = self.enterContext(subprocess.Popen(
            [INSTALLED / "moto/bin/python", "-m", "moto.server", "--host", "127.0.0.1", "--port", str(self.port)],
            env=ENVIRONMENT))
        self.addCleanup(moto.kill)
        self.queue = wait_until("moto serves", lambda: self.sqs("CreateQueue", QueueName="orders"))["QueueUrl"]
        self.assertEqual([self.order("barred"), self.order("allowed", "--allow-port", self.port)], [500, 201])
        messages = self.sqs("ReceiveMessage", QueueUrl=self.queue, MaxNumberOfMessages=10)["Messages"]
        self.assertEqual([message["Body"] for message in messages], ["allowed"])


if __name__ == "__main__":
    main()
