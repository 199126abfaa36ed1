#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Lambda handlers with Powertools behind `tidemark-lambda`, in Python and in TypeScript. The handlers know nothing of
Tidemark: they need the current SDKs, which take their endpoint from the environment."""

import json
import shlex
import shutil
import socket
import subprocess
import tempfile
from pathlib import Path

from lib import notes
from lib.cluster import DEADLINE, EUROPE, PROGRAMS, USA, main
from lib.drill import Drill
from lib.lambda_command import HANDLERS, HEADERS, NODE_COMMAND, PYTHON_PATH, TARGET, Served
from lib.runs import PASS, SLOW, json_lines
from lib.sdk_examples import ENVIRONMENT, INSTALLED, needs_sdks
from lib.stacks import TABLES

# Each order has a trace of its own, and each second trace is sampled. The users record it before they send it.
USERS = """
import http.client, itertools, json, os, secrets, time, urllib.request
for order in itertools.count():
    trace = f"{int(time.time()):08x}{secrets.token_hex(12)}"
    with open("traces.ndjson", "a") as traces:
        print(json.dumps([str(order), trace]), file=traces)
    request = urllib.request.Request(
        f"{os.environ['TIDEMARK_SERVICE_URL']}/orders", json.dumps({"id": str(order)}).encode(),
        {"Content-Type": "application/json",
         "X-Amzn-Trace-Id": f"Root=1-{trace[:8]}-{trace[8:]}" + ("" if order % 2 else ";Sampled=1")})
    while True:
        time.sleep(0.05)
        try:
            urllib.request.urlopen(request).read()
            break
        except (OSError, http.client.HTTPException):
            pass
"""
PYTHON = f"{INSTALLED}/boto3/bin/python"


@needs_sdks
class Python(Served):
    command = "env", f"PYTHONPATH={PYTHON_PATH}", PYTHON, "-m", "tidemark._serve"

    def play(self, code, tries, *options, links=None):
        """Returns the drill's folder. `self.daemon` gets what the tracer sends to X-Ray, so there is no sandbox."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(self.handlers, folder / "src")
        (folder / "cluster.yaml").write_text(json.dumps({"regions": [USA, EUROPE], "links": links or {}}))
        self.daemon = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        self.daemon.bind(("127.0.0.1", 0))
        self.daemon.settimeout(DEADLINE)
        variables = {"TRIES": str(tries), "AWS_XRAY_DAEMON_ADDRESS": f"127.0.0.1:{self.daemon.getsockname()[1]}"}
        service = shlex.join([*self.command, "--timeout", "2", "POST /orders=src/orders.create"])
        Drill(folder, "--lose", USA, "--before", "300ms", "--for", "7s", "--after", "1s", "--cluster", "cluster.yaml",
              "--tables", TABLES, "--routing", "quick,interval=200ms,checkers=1,threshold=2,ttl=200ms", "--instant",
              "--no-sandbox", *options, "--service", service, "--", PYTHON, "-c", USERS,
              env={**ENVIRONMENT, **variables}).finish(code)
        return folder

    def test_the_parser_takes_both_payloads(self):
        for payload in "2.0", "1.0":
            self.serve("--payload", payload, "POST /orders/{id}=parsed.handler", "GET /=parsed.handler")
            self.assertEqual([self.send("POST", TARGET, b"{}", HEADERS)[:2], self.send()[:2]],
                             [(200, b"127 {}"), (200, b"127 ")], self.log.read_text())

    def test_a_handler_that_fails_over_passes_and_its_lost_writes_have_the_users_traces(self):
        # The outage begins soon after the first good response, so even that write is still on the link.
        folder = self.play(PASS, 1, "--disk", links={f"{USA}->{EUROPE}": {"delay": "1s"}})
        run = folder / "out/destroyed"
        self.assertEqual(notes.limit(notes.of_run(run), "failed_over")["code"], "limit_kept")
        traces = dict(json_lines(folder / "traces.ndjson"))
        lost = [(write["key"]["id"]["S"], write.get("trace")) for write in json_lines(run / "lost.ndjson")]
        self.assertEqual(lost, [(order, traces[order]) for order, _ in lost])
        self.assertTrue(lost)
        segment = json.loads(self.daemon.recv(1 << 16).partition(b"\n")[2])
        self.assertIn(segment["trace_id"][2:].replace("-", ""), list(traces.values())[::2])

    def test_a_handler_whose_retries_outlast_its_timeout_does_not_pass(self):
        run = self.play(SLOW, 25) / "out/crash"
        self.assertIsNone(notes.one(notes.of_run(run), "failover")["duration"]["at_most"])
        self.assertIn("Task timed out after 2.00 seconds", (run / f"service-{EUROPE}.log").read_text())


class TypeScript(Python):
    command = NODE_COMMAND,

    @classmethod
    def setUpClass(cls):
        """Bundles the handlers with esbuild, as CDK and SAM do."""
        cls.handlers = cls.enterClassContext(tempfile.TemporaryDirectory())
        modules = f"{PROGRAMS}/js/node_modules"
        subprocess.run([f"{modules}/.bin/esbuild", f"{HANDLERS}/orders.ts", f"{HANDLERS}/parsed.ts", "--bundle",
                        "--platform=node", "--log-level=warning", f"--outdir={cls.handlers}",
                        '--tsconfig-raw={"compilerOptions": {"experimentalDecorators": true}}'],
                       env={**ENVIRONMENT, "NODE_PATH": modules}, check=True, timeout=5 * DEADLINE)


if __name__ == "__main__":
    main()
