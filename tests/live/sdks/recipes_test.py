#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The manual's recipes for Spring Boot, the Kinesis Client Library and LocalStack, with the commands of their pages.

Each Java program starts through guarded(), which first requires a network with only loopback."""

import json
import os
import shlex
import subprocess
import unittest
from pathlib import Path
from types import SimpleNamespace

from lib import notes
from lib.cluster import DEADLINE, EUROPE, ROOT, main
from lib.drill import Drill
from lib.manual import Block, blocks, run_blocks
from lib.runs import PASS, json_lines
from lib.sandbox import Workplace, guarded, ordinary_user
from lib.sdk_examples import INSTALLED, JAVAC, QUICK_JVM, needs_sdks

DOCS = Path(ROOT, "docs")
JVM = {"JAVA_TOOL_OPTIONS": QUICK_JVM}


def example(page, word):
    block, = (block for block in blocks(DOCS / page) if block.language == "sh" and word in block.text)
    return block


class Project(Workplace):
    """A workplace with the files that the page's commands name."""

    def __init__(self, test, name, main_class, *more_sources):
        """Builds docs/examples/NAME into a jar, which is named after its main class."""
        super().__init__(test)
        for source in "chaos/clients/examples/orders.yaml", "docs/examples/shop/users.py", "docs/examples/shop/shop.py":
            self.add(Path(ROOT, source))
        libraries = "".join(f"  {name}/{jar.name}\n" for jar in sorted(self.add(INSTALLED / name).glob("*.jar")))
        (self.folder / "manifest").write_text(f"Main-Class: {main_class}\nClass-Path:{libraries}")
        sources = *DOCS.glob(f"examples/{name}/*.java"), *more_sources
        for command in ([*JAVAC, "-proc:none", "-cp", f"{name}/*", "-d", "classes", *sources],
                        ["jar", "cfm", f"{main_class.split('.')[-1].lower()}.jar", "manifest", "-C", "classes", "."]):
            subprocess.run(command, cwd=self.folder, check=True, timeout=10 * DEADLINE)

    def play(self, jar, *options):
        """Runs the page's drill of this jar with further options, and requires a pass. Returns the run's folder."""
        _, _, *words = shlex.split(example("guides/spring-and-kcl.md", jar).text.replace("\\\n", ""))
        service, end = words.index("--service") + 1, words.index("--")
        words[service] = shlex.join(guarded("sh", "-c", words[service]))
        return Drill(self, *words[:end], "--after", "1s", *options, *words[end:], env=JVM).finish(PASS).run()


@needs_sdks
class Spring(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        owner = SimpleNamespace(addCleanup=cls.addClassCleanup, enterContext=cls.enterClassContext)
        cls.project = Project(owner, "spring", "shop.Shop", *Path(ROOT, "chaos/clients/java/src/main").rglob("*.java"))

    def test_the_service_fails_over_in_a_drill(self):
        self.assertTrue(notes.of_run(self.project.play("shop.jar"))["figures"]["failed_over"])

    def test_the_context_uses_the_helpers_cluster(self):
        folder = self.project.folder
        junit = guarded("java", "-cp", "shop.jar", "org.junit.platform.console.ConsoleLauncher", "execute",
                        "--select-class", "shop.ShopTest")
        done = subprocess.run(  # the cluster removes its data after the JVM's end, so keep that out of the folder
            ["unshare", "--user", "--map-root-user", "--net", "sh", "-c", f"ip link set lo up && {shlex.join(junit)}"],
            cwd=folder, env={**os.environ, **JVM, "TIDEMARK_PROGRAMS": folder, "TMPDIR": "/tmp"},
            capture_output=True, text=True, timeout=10 * DEADLINE, check=False, **ordinary_user())
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn(" 2 tests successful", done.stdout)


@needs_sdks
class Kcl(unittest.TestCase):
    # Writes an order, and opens the shop once the consumer has read one. That replaces the page's long --before.
    SHOP = """#!/bin/sh -e
        mkdir "$AWS_REGION" || exec /usr/bin/python3 shop.py    # after the outage
        /usr/bin/python3 -c 'import boto3, sys; boto3.resource("dynamodb", endpoint_url=sys.argv[1]).Table(
            "orders").put_item(Item={"id": sys.argv[2]})' "$TIDEMARK_ENDPOINT" "from-$AWS_REGION"
        until grep -q '^shipped from-us-east-1' "out/destroyed/service-$AWS_REGION.log"; do sleep 0.2; done
        exec /usr/bin/python3 shop.py
    """

    def test_the_consumer_reads_orders_and_its_leases_are_not_judged(self):
        project = Project(self, "kcl", "Shipper")
        (project.folder / "shop").write_text(self.SHOP)
        (project.folder / "shop").chmod(0o755)
        # Allow slow health checks, because other tests' JVMs can keep the shop from the processors for seconds.
        run = project.play("shipper.jar", "--before", "2s", "--routing", "quick,start_timeout=5m,interval=2s")
        self.assertEqual([row["table"] for row in notes.of_run(run)["by_table"]], ["orders"])
        self.assertIn('"shipper"', json.dumps(list(json_lines(run / "journal.ndjson.gz"))))
        log = (run / f"service-{EUROPE}.log").read_text()
        self.assertIn("shipped order-", log)
        self.assertIn("total WorkerMetricStats : 0", log)


@needs_sdks
class LocalStack(unittest.TestCase):
    def test_only_other_services_go_to_localstack(self):
        """It asks the SDK where each client would connect, and sends no request."""
        script = ("import boto3\nfor name in 'dynamodb', 'dynamodbstreams', 'cloudwatch', 'sqs':\n"
                  "    print(boto3.client(name, region_name='us-east-1').meta.endpoint_url.rpartition(':')[2])")
        command = shlex.join([f"{INSTALLED}/boto3/bin/python", "-c", script])
        ask = Block({}, "sh", f"echo $TIDEMARK_UP_PORT\n{command}\n")
        done, outputs = run_blocks([example("start/from-dynamodb-local.md", "4566"), ask])
        self.assertEqual(done.returncode, 0, done.stdout)
        door, *ports = outputs[-1][1].split()
        self.assertEqual(ports, [door, door, door, "4566"])


if __name__ == "__main__":
    main()
