#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The ways of calls to anything but DynamoDB, on a running cluster, and an emulator that is missing or broken."""

import json
import os
import shlex
from pathlib import Path

from lib import notes
from lib.cluster import EUROPE, USA, Client, main, wait_until
from lib.emulator import Project, write_program
from lib.processes import children_of, is_running
from lib.runs import HARNESS, PASS
from lib.sandbox import guarded

ROUND_TRIP = 0.4


def descendants(pid):
    return [each for child in children_of(pid) for each in (child, *descendants(child))]


class Running(Project):
    def up(self, *options):
        """Returns the process. All users go to us-east-1."""
        process = self.enterContext(self.place.start(
            "up", "--sandbox", "--json", "--port", "0", "--control", "127.0.0.1:0", "--switch", "0", "--regions",
            f"{USA},{EUROPE}", "--service", shlex.join(guarded("python3", "forwarding.py")), *options,
            env=self.variables(PLANTED="1")))
        self.addCleanup(process.terminate)
        ready = json.loads(next(line for line in process.stdout if line.startswith("{")))
        self.door, self.control, self.service = (Client(USA, int(ready[name].rpartition(":")[2]))
                                                 for name in ("endpoint", "control", "service_url"))
        return process

    def call(self, url):
        status, _, body = self.service.http("GET", f"/call/{url}")
        return json.loads(body) if status == 200 else None

    def test_the_hosts_of_the_service_lead_across_the_link(self):
        (self.folder / "hosts.json").write_text(json.dumps({"links": {"default": {"rtt": f"{ROUND_TRIP}s"}}}))
        self.up("--config", "hosts.json", "--tables", "template.yaml", "--tables", "hosts.yaml", "--parameters",
                f"AWS::Region={USA},{EUROPE}")
        far = {f"{EUROPE}.example.com/a?b": "/a?b", f"a1.execute-api.{EUROPE}.amazonaws.com/prod/a": "/a",
               f"a1.execute-api.{EUROPE}.amazonaws.com/prod": "/", f"a1.lambda-url.{EUROPE}.on.aws/prod": "/prod",
               f"a-1.{EUROPE}.elb.amazonaws.com/": "/"}
        for url, path in far.items():
            response = self.call(url)
            self.assertEqual((response["region"], response["path"]), (EUROPE, path), url)
            self.assertGreaterEqual(response["took"], 0.95 * ROUND_TRIP)
        self.assertEqual(self.call("api.example.com/")["region"], USA)
        self.assertIsNone(self.call("other.example.com/"))
        of_aws = "appconfig.{}.amazonaws.com/applications".format
        self.assertGreaterEqual(self.call(of_aws(EUROPE))["took"], 0.95 * ROUND_TRIP)
        cut = {"do": "link.cut", "from": USA, "to": EUROPE}
        self.assertEqual(self.control.http("POST", "/v1/faults", json.dumps(cut))[0], 200)
        self.assertEqual([self.call(url) for url in (*far, of_aws(EUROPE))], [None] * (len(far) + 1))
        self.assertTrue(self.call(of_aws(USA)) and self.call(of_aws("ap-south-1")))
        self.assertEqual(self.control.http("DELETE", "/v1/faults")[0], 200)
        self.assertEqual(self.call(f"{EUROPE}.example.com/")["region"], EUROPE)

    def test_only_the_sandbox_reaches_the_emulator_and_it_reaches_nothing(self):
        process = self.up("--tables", "template.yaml")
        family = {pid: Path(f"/proc/{pid}/cmdline").read_text() for pid in descendants(process.pid)}
        emulator, = (pid for pid, words in family.items() if "\0-m\0ministack" in words)
        others = [process.pid, *(pid for pid, words in family.items() if words.startswith("python3\0forwarding.py"))]
        self.assertEqual(len({os.readlink(f"/proc/{pid}/ns/net") for pid in (emulator, *others)}), 4)
        interfaces = Path(f"/proc/{emulator}/net/dev").read_text().splitlines()[2:]
        self.assertEqual([line.split(":")[0].strip() for line in interfaces], ["lo"])
        self.assertNotIn("PLANTED", Path(f"/proc/{emulator}/environ").read_text())
        for service, target in ("secretsmanager", "secretsmanager.ListSecrets"), ("kms", "TrentService.GenerateRandom"):
            status, _, body = self.door.raw(target, {}, {"Host": f"{service}.{USA}.amazonaws.com"})
            self.assertEqual(status, 400, body)
            self.assertIn("UnknownOperation", json.loads(body)["__type"])
        process.terminate()
        wait_until("the emulator ends with the cluster", lambda: not is_running(emulator))

    def test_none_starts_for_a_project_without_other_services(self):
        process = self.up()
        self.assertEqual([pid for pid in descendants(process.pid)
                          if "ministack" in Path(f"/proc/{pid}/cmdline").read_text()], [])


class Broken(Project):
    def play_with(self, name, script, **variables):
        """The drill must end with an error, and have no cause in the service."""
        if script:
            write_program(self.folder / name / "ministack", script)
        drill = self.play(self.describe(name, "python3", "service.py"), times=("30s", "2s") if name == "hangs" else (
            "6s", "2s"), env=self.variables(name, USES="queue", **variables))
        self.assertEqual(drill.code, HARNESS, drill.printed)
        self.assertNotIn("cause_need", drill.row.get("causes", []))
        return drill

    def check_is_blamed(self, drill):
        self.assertIn("emulator.log", notes.one(drill.report(), "run_failed")["why"])

    def test_a_missing_one_is_named_with_the_calls_and_the_line_that_installs_it(self):
        for drill in self.side_by_side(lambda name: self.play_with(name, None, **{name: "1"}),
                                       ["AT_START", "NOT_AT_START"]).values():
            self.assertEqual(notes.one(drill.report(), "emulator_missing")["calls"], ["SQS GetQueueUrl charges"])
            self.assertRegex(" ".join(drill.stdout.split()), "SQS GetQueueUrl charges.*pipx install ministack==")

    def test_a_missing_one_fails_no_service_that_needs_none(self):
        drill = self.play(self.describe("none", "python3", "service.py"), env=self.variables("none", USES=""))
        self.assertEqual(drill.code, PASS, drill.printed)

    def test_one_that_cannot_start(self):
        drill = self.play_with("fails", "echo no such module >&2; exit 3")
        self.check_is_blamed(drill)
        self.assertEqual((drill.run() / "emulator.log").read_text(), "no such module\n")

    def test_one_that_dies_or_hangs_in_the_run(self):
        def play(name):
            signal = {"dies": "KILL", "hangs": "STOP"}[name]
            log = self.folder / f"{name}.yaml.out/crash/service-{EUROPE}.log"
            return self.play_with(name, f"(until grep -qs POST {log}; do sleep 0.1; done; kill -{signal} $$) &\n"
                                        f"exec {self.ministack}")

        for drill in self.side_by_side(play, ["dies", "hangs"]).values():
            self.check_is_blamed(drill)


if __name__ == "__main__":
    main()
