#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`--routing template` in each command that takes it."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

from lib import notes
from lib.cluster import DEADLINE, EUROPE, ROOT, TIDEMARK, USA, Cluster, main
from lib.drill import Drill
from lib.refusals import expect_refusal
from lib.runs import PASS
from lib.stacks import SERVICE, TABLES

FIXTURES = Path(ROOT, "tests/fixtures/tables/routing")
TEMPLATE = (FIXTURES / "failover.yaml").read_text()
USERS = [sys.executable, "-c", """
import http.client, itertools, os, time, urllib.request
for n in itertools.count():
    try:
        urllib.request.urlopen(urllib.request.Request(
            f"{os.environ['TIDEMARK_SERVICE_URL']}/add/{n}/a", headers={"x-user": str(n)})).read()
    except (OSError, http.client.HTTPException):
        pass
    time.sleep(0.02)
"""]
QUICK = "template,interval=300ms,checkers=1,user_header=x-user"


class Template(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-routing-")))
        self.template = self.folder / "t.yaml"
        self.template.write_text(TEMPLATE)

    def tidemark(self, code, *words):
        done = subprocess.run([TIDEMARK, *words], cwd=self.folder, text=True, capture_output=True,
                              timeout=5 * DEADLINE, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def words(self, tables, routing, *options):
        return ["--lose", USA, "--for", "1s", "--regions", f"{USA},{EUROPE}", "--service", SERVICE,
                "--tables", tables, "--routing", routing, *options, "--", *USERS]

    def print(self, tables, routing, *options):
        return Drill(self.folder, "--print", *self.words(tables, routing, *options)).finish(PASS)

    def printed(self, tables, routing="template", *options):
        service = self.print(tables, routing, *options).scenarios[0]["service"]
        return [service[key] for key in ("health", "interval", "threshold", "ttl")] + [len(service["records"])]

    def test_a_drill_prints_what_the_files_give(self):
        self.assertEqual(self.printed(FIXTURES / "cdk.out"), ["/ready", "10s", "2", "60s", 2])
        self.assertEqual(self.printed(FIXTURES / "terraform/plan.json"), ["/health?deep=1", "10s", "3", "20s", 2])
        self.assertEqual(self.printed("t.yaml", "ttl=5s,template", "--health", "/mine", "--parameters", "Stage=test"),
                         ["/mine", "30s", "2", "5s", 2])

    def test_a_record_of_sams_built_copy_is_cited_from_there(self):
        built = self.folder / ".aws-sam/build/template.yaml"
        built.parent.mkdir(parents=True)
        shutil.copy(self.template.rename(self.folder / "template.yaml"), built)
        scenario, = self.print(".", "template").scenarios
        self.assertEqual({re.search(r"\((.*):\d+\)", record["id"])[1]
                          for record in scenario["service"]["records"]}, {".aws-sam/build/template.yaml"})

    def test_a_preset_replaces_the_records_and_keeps_their_health_path(self):
        for options, path in ((), "/ready"), (("--health", "/mine"), "/mine"):
            service = self.print(FIXTURES / "cdk.out", "quick", *options).scenarios[0]["service"]
            self.assertEqual((service["health"], service.keys() & {"records", "ttl"}), (path, set()))

    def test_a_template_from_windows_with_numbers_in_quotes_gives_the_same(self):
        quoted = re.sub(r"(?<= )(\d+)(?=[],}\n])", r'"\1"', TEMPLATE)
        (self.folder / "saved.yaml").write_text(quoted, encoding="utf-8-sig", newline="\r\n")
        self.assertEqual(self.printed("saved.yaml"), self.printed("t.yaml"))

    def test_a_longer_ttl_fails_a_drill_that_passed(self):
        for ttl, code, verdict in (1, 0, "limit_kept"), (7, 4, "limit_broken"):
            self.template.write_text(TEMPLATE.replace("Default: 45", f"Default: {ttl}"))
            words = self.words("t.yaml", QUICK, "--before", "300ms", "--for", f"{ttl + 3}s", "--after", "300ms",
                               "--failover", "4s")
            drill = Drill(self.folder, *words, out=f"out{ttl}").finish(code)
            self.assertEqual(notes.limit(drill.report(), "failover")["code"], verdict)
            self.assertEqual(len(re.findall(rf"ttl={ttl}s\b.*Records \(\S*t\.yaml:38\)", drill.stderr)), 1)
        self.template.unlink()
        self.tidemark(4, "chaos", "recheck", "out7/crash", "--out", "again")

    def test_a_scenario_wins_over_its_cluster_file_and_is_saved_with_the_values(self):
        (self.folder / "c.json").write_text(json.dumps({
            "regions": [USA, EUROPE], "tables": [TABLES], "service": SERVICE, "routing": "template"}))
        (self.folder / "s.json").write_text(json.dumps({
            "name": "s", "cluster": {"config": "c.json", "tables": ["t.yaml"]}, "service": {"interval": "300ms"},
            "workload": {"exec": USERS}, "phases": [{"until": {"served": True}}]}))
        done = self.tidemark(0, "chaos", "run", "s.json", "--out", "out")
        self.assertEqual(done.stderr.count("ttl=45s"), 1, done.stderr)
        saved = json.loads(next(self.folder.glob("out/scenario.*")).read_text())["service"]
        self.assertEqual([saved[key] for key in ("preset", "interval", "ttl")], ["route53", "300ms", "45s"])

    def test_a_search_names_the_sources_once(self):
        done = self.tidemark(0, "explore", "--regions", f"{USA},{EUROPE}", "--service", SERVICE, "--tables", "t.yaml",
                             "--routing", QUICK, "--faults", "lost-answer", "--out", "out", "--", sys.executable, "-c",
                             "import os, urllib.request as r; r.urlopen(os.environ['TIDEMARK_SERVICE_URL'] + '/get/x')")
        self.assertEqual(done.stderr.count("ttl=45s"), 1, done.stderr)

    def test_only_up_takes_a_pipe(self):
        pipe = self.folder / "pipe"
        os.mkfifo(pipe)
        options = ["--service", SERVICE, "--switch", "0", "--tables", str(pipe), "--routing", "template,interval=300ms"]
        expect_refusal("bad_setting", "--tables", "explore", *options, "--", "true", cwd=self.folder)
        threading.Thread(target=pipe.write_text, args=(TEMPLATE,), daemon=True).start()
        with Cluster((USA, EUROPE), options=options) as cluster:
            self.assertEqual(cluster.client(EUROPE).call("ListTables")["TableNames"], ["orders"])

    def test_files_that_do_not_tell_their_routing_are_refused(self):
        self.template.write_text(TEMPLATE.replace("[eu-west-1.example.com]", "[192.0.2.1]"))
        expect_refusal("bad_setting", "t.yaml:40", "drill", *self.words("t.yaml", "template"), cwd=self.folder)
        self.print("t.yaml", f"template,192.0.2.1={EUROPE}")
        self.assertNotIn("t.yaml", self.print("t.yaml", "route53").stderr)
        for tables in [], ["--tables", TABLES]:
            expect_refusal("bad_setting", "--tables", "up", "--service", SERVICE, "--routing", "template", *tables)
        (self.folder / "s.json").write_text(json.dumps({
            "name": "s", "service": {"exec": SERVICE, "preset": "template"}, "workload": {"exec": USERS},
            "phases": [{"for": "1s"}]}))
        self.assertIn("--tables", self.tidemark(2, "chaos", "run", "s.json").stderr)


if __name__ == "__main__":
    main()
