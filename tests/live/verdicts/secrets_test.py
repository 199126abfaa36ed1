#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Plants marked values in `env` and `headers`, lets each command print them, and searches all files for the mark."""

import gzip
import hashlib
import json
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from lib.cluster import DEADLINE, EUROPE, ROOT, TIDEMARK, USA, main
from lib.drill import Drill
from lib.runs import HARNESS, PASS, WRONG, json_lines

MARK = "5ecret"
ENV = {"PLAIN": f"{MARK}-of-the-file", "ODD": f'{MARK} "quoted" & é', "KEY": f"first {MARK}\nsecond {MARK}",
       "EMPTY": "", "TABLE": "orders", "REPLACED": f"old-{MARK}"}
OPTIONS = {"OPTION": f"{MARK}-of-the-option", "REPLACED": f"new-{MARK}"}
HEADERS = {"Authorization": f"Bearer {MARK}-token", "X-Api-Key": f"{MARK}-{{id}}", "Content-Type": "text/plain"}
TABLE = {"TableName": "orders", "BillingMode": "PAY_PER_REQUEST",
         "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
         "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}],
         "Replicas": [{"RegionName": USA}, {"RegionName": EUROPE}]}
# Each role prints all values, in pieces and as JSON, and notes their hash outside the run's folder.
APP = f"""
import hashlib, json, os, sys, time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
os.environ["TIDEMARK_BUILD"] = "{os.path.dirname(TIDEMARK)}"
sys.path.insert(0, "{ROOT}/tests/live")
from lib.cluster import Client
def put():
    port = int(os.environ["TIDEMARK_ENDPOINT"].rpartition(":")[2])
    Client(os.environ["AWS_REGION"], port).put("orders", id=str(time.time()))
    return True
values = {{name: os.environ[name] for name in {[*ENV, *OPTIONS]} if name in os.environ}}
def note(kind, seen):
    with open("seen", "a") as file:
        print(kind, hashlib.sha256(json.dumps(seen, sort_keys=True).encode()).hexdigest(), file=file)
note("env", values)
for value in values.values():
    print(value[:3], end="", flush=True)
    time.sleep(0.01)
    print(value[3:], *value.splitlines(), json.dumps(value), json.dumps(value, ensure_ascii=False), flush=True)
print(*(name for name in os.environ if name.startswith("TIDEMARK_")), flush=True)
class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        note("header", self.headers["Authorization"])
        print(self.headers, self.headers["Authorization"].split()[1], flush=True)
        put()
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()
if sys.argv[1] == "serve":
    ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
while sys.argv[1] == "work":
    with open(os.environ["TIDEMARK_OPERATIONS"], "a") as file:
        for ok in put(), False:
            line = json.dumps({{"name": values["PLAIN"] + " orders", "start": time.time(), "end": time.time(), "ok": ok,
                               "error": "e" * 85 + values["KEY"] + values["ODD"]}})
            print(line.replace("&", "\\\\u0026"), file=file)  # as Go escapes it
    time.sleep(0.1)
sys.exit(sys.argv[1] == "fail")
"""
SHORT = "--before", "500ms", "--for", "1s", "--after", "1s", "--quiet"


def app(role):
    return [sys.executable, "-B", "app.py", role]


def digest(seen):
    return hashlib.sha256(json.dumps(seen, sort_keys=True).encode()).hexdigest()


class Secrets(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-secrets-")))
        (self.folder / "app.py").write_text(APP)
        self.save("table.json", TABLE)

    def save(self, name, content):
        (self.folder / name).write_text(json.dumps(content))

    def tidemark(self, codes, *words, **variables):
        """Returns what it has printed, which has no value either."""
        (self.folder / "seen").write_text("")
        done = subprocess.run([TIDEMARK, *words], cwd=self.folder, text=True, stdout=subprocess.PIPE, check=False,
                              stderr=subprocess.STDOUT, timeout=3 * DEADLINE, env={**os.environ, **variables})
        self.assertIn(done.returncode, codes, done.stdout)
        self.assertNotIn(MARK, done.stdout)
        self.assertNotIn("Sanitizer", done.stdout)
        return done.stdout

    def play(self, code, *words):
        (self.folder / "seen").write_text("")
        printed = Drill(self.folder, "--outages", "isolated", *SHORT, *words).finish(code).printed
        self.assertNotIn(MARK, printed)
        return printed

    def expect_seen(self, values, *headers):
        self.assertEqual(set((self.folder / "seen").read_text().splitlines()),
                         {f"env {digest(values)}", *(f"header {digest(value)}" for value in headers)})

    def expect_no_mark(self, name):
        files = [path for path in (self.folder / name).rglob("*") if path.is_file()]
        self.assertIn("report.html", [path.name for path in files])
        for path in files:
            content = gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes()
            self.assertNotIn(MARK.encode(), content, path)

    def test_the_drill_of_a_service_and_its_repeat(self):
        self.save("project.yaml", {
            "tables": "table.json", "env": ENV, "service": {"exec": app("serve"), "preset": "quick"},
            "drill": {"requests": ["POST /orders no JSON"], "headers": HEADERS, "setup": app("pass"),
                      "check": app("fail")}})
        words = "--cluster", "project.yaml", *(f"--env={name}={value}" for name, value in OPTIONS.items())
        printed = self.play(WRONG, *words, "--markdown", "out/own.md")
        self.expect_seen(ENV | OPTIONS, HEADERS["Authorization"])
        self.expect_no_mark("out")
        self.assertIn("$OPTION", printed)
        run = self.folder / "out/isolated"
        for name in "setup.log", "check.log", f"service-{USA}.log":
            self.assertRegex((run / name).read_text(), r'(?s)\$ODD "\$ODD" "\$ODD".*\norders orders ')
            self.assertNotIn("HANDED", (run / name).read_text())
        self.assertIn("$Authorization", (run / f"service-{USA}.log").read_text())
        self.assertEqual(self.play(PASS, *words, "--print"), (run / "scenario.yaml").read_text())

        repeat = shlex.split(json.loads((self.folder / "out/outages.json").read_text())["rows"][0]["command"])[1:]
        missing = self.tidemark([HARNESS], *repeat).splitlines()
        self.assertEqual([(line.split()[-1], "project.yaml" in line) for line in missing],
                         [("REPLACED", False), ("OPTION", True)])
        self.assertFalse((self.folder / "runs").exists())
        self.tidemark([WRONG], *repeat, "--out", "again", **OPTIONS, PLAIN="the file wins")
        self.expect_seen(ENV | OPTIONS, HEADERS["Authorization"])
        self.expect_no_mark("again")

        (self.folder / "project.yaml").unlink()
        self.tidemark([WRONG], "chaos", "recheck", "again")
        self.assertEqual(json.loads(self.tidemark([PASS], "compare", run, "again", "--json"))["differences"], {})
        variables = {"TIDEMARK_HEADER_AUTHORIZATION": f"Basic {MARK}", "TIDEMARK_HEADER_X_API_KEY": "",
                     "TIDEMARK_HEADER_CONTENT_TYPE": "text/plain"}
        missing = self.tidemark([HARNESS], *repeat, **{name: "" for name in ENV | OPTIONS}).splitlines()
        self.assertEqual([line.split()[-1] for line in missing], list(variables))
        self.tidemark([WRONG], *repeat, "--out", "again", **ENV | OPTIONS, **variables)
        self.expect_seen(ENV | OPTIONS, f"Basic {MARK}")

    def test_the_operations_and_steps_of_a_campaign(self):
        self.save("project.yaml", {"tables": "table.json", "regions": [USA, EUROPE], "env": ENV})
        self.save("s.yaml", {"name": "s", "cluster": {"config": "project.yaml"}, "env": OPTIONS,
                             "workload": {"exec": app("work")}, "check": app("fail"),
                             "phases": [{"until": {"writes": 3}}, {"run": app("pass")}]})
        self.tidemark([PASS], "chaos", "run", "s.yaml", "--repeat=1", "--shard=1/1", "--out=out", "--keep-data")
        self.tidemark([WRONG], "merge", "out")
        self.expect_no_mark("out")
        run, = self.folder.glob("out/seed-*")
        self.assertEqual({(each["name"], each.get("error", "")[85:]) for each in json_lines(run / "operations.ndjson")
                          if each.get("outcome") == "failed"}, {("$PLAIN orders", "$KEY$ODD")})
        self.assertEqual({each["error"][85:] for each in json_lines(run / "operations.log")}, {"$KEY$ODD"})
        self.tidemark([WRONG], "chaos", "run", run / "scenario.yaml", "--out", "again")
        self.expect_seen(ENV | OPTIONS)

    def test_a_path_that_repeats_a_value_is_only_in_the_scenario(self):
        self.save("tidemark.yaml", {"tables": "table.json", "env": ENV,
                                    "service": {"exec": app("serve"), "preset": "quick"},
                                    "drill": {"requests": [f"POST /orders/{ENV['PLAIN']} 1"], "headers": HEADERS}})
        printed = self.play(PASS)
        self.assertIn("POST /orders/$PLAIN", printed)
        self.assertIn("POST /orders/$PLAIN", (self.folder / "out/isolated/operations.ndjson").read_text())
        (self.folder / "out/isolated/scenario.yaml").unlink()
        self.expect_no_mark("out")

    def test_a_name_does_not_take_the_keys_of_the_shell(self):
        self.save("s.yaml", {"name": "s", "env": ["AWS_ACCESS_KEY_ID"], "phases": [{"for": "1s"}],
                             "workload": {"exec": "echo $AWS_ACCESS_KEY_ID >seen"}})
        self.tidemark([PASS], "chaos", "check", "s.yaml")
        refusal = self.tidemark([HARNESS], "chaos", "run", "s.yaml", AWS_ACCESS_KEY_ID="of-the-shell")
        self.tidemark(range(5), "chaos", "run", "s.yaml", **{refusal.split()[-1]: "named"})
        self.assertEqual((self.folder / "seen").read_text(), "named\n")

    def test_a_run_of_a_release_loses_its_values_when_it_is_judged_again(self):
        shutil.unpack_archive(Path(ROOT, "tests/fixtures/runs-0.6.0/kill.tar.xz"), self.folder)
        with open(self.folder / "run/scenario.yaml", "a") as file:
            file.write(f"\nenv: {{PLAIN: {MARK}}} # {MARK}\n")
        self.tidemark(range(5), "chaos", "recheck", "run", "--out", "again")
        self.expect_no_mark("again")
        self.assertEqual(json.loads(self.tidemark([PASS], "compare", "run", "again", "--json"))["differences"], {})


if __name__ == "__main__":
    main()
