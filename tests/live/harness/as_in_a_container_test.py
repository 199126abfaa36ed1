#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What a container brings about, without an engine: root with few capabilities, process 1, and a writer that Tidemark
cannot end. tests/package/containers.py has the real thing."""

import json
import os
import shlex
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from lib import notes
from lib.cluster import DEADLINE, EUROPE, ROOT, TIDEMARK, USA, ApiError, Client, Unknown, main, wait_until
from lib.drill import Drill
from lib.runs import HARNESS, PASS
from lib.sandbox import require_namespaces
from lib.stacks import TABLES

OWNER = 1234
UP = TIDEMARK, "up", "--regions", USA, "--port", "0", "--control", "127.0.0.1:0"
SHORT = "--tables", TABLES, "--before", "500ms", "--for", "1s", "--after", "1s", "--quiet"
WORKER = sys.executable, "-S", f"{ROOT}/tests/live/programs/mistaken_app.py", "only-orders"


def list_children(pid):
    """Zombies included."""
    return [int(word) for word in Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-container-")))

    def start(self, *words):
        process = self.enterContext(subprocess.Popen(words, cwd=self.folder, text=True, stdout=subprocess.PIPE,
                                                     stderr=subprocess.STDOUT))
        self.addCleanup(process.kill)
        return process

    def finish(self, process, code):
        output = process.communicate(timeout=3 * DEADLINE)[0]
        self.assertEqual(process.returncode, code, output)


@unittest.skipIf(os.geteuid() != 0, "this needs root")
class Root(Case):
    def test_a_sandbox_with_few_capabilities_keeps_the_rights_to_others_files(self):
        require_namespaces()
        (self.folder / "project").mkdir(0o700)
        os.chown(self.folder / "project", OWNER, OWNER)
        for dropped in "-net_admin,-sys_admin", "-net_admin", "-net_bind_service":
            self.finish(self.start("setpriv", f"--bounding-set={dropped}", *UP, "--sandbox", "--switch", "0",
                                   "--service", f"touch project/ran{dropped}"), 1)
            self.assertTrue((self.folder / f"project/ran{dropped}").exists(), dropped)

    def test_reports_belong_to_the_owner_of_the_project_and_links_are_not_followed(self):
        os.chown(self.folder, OWNER, OWNER)
        own = self.folder / "own"
        own.mkdir()
        for name in "hard", "soft":
            (own / name).touch()
        (self.folder / "tidemark.yaml").write_text(json.dumps({"drill": {
            "exec": WORKER, "outages": "isolated", "setup": ["touch", "set up"],
            "check": ["sh", "-c", "cd runs/drill/2*/isolated; ln $0/hard .; ln -s $0/soft .; ln -s $0 folder",
                      str(own)]}}))
        Drill(self.folder, *SHORT, out=None).finish(PASS)
        self.assertTrue((self.folder / "set up").exists())
        owners = {path.name: path.lstat().st_uid for path in (self.folder / "runs", *self.folder.glob("runs/**/*"))}
        self.assertEqual((owners["runs"], owners["report.html"], owners["folder"]), (OWNER,) * 3)
        self.assertEqual([name for name, owner in owners.items() if owner != OWNER], ["hard"])
        self.assertEqual([path.stat().st_uid for path in (own, *own.iterdir())], [0, 0, 0])


class ProcessOne(Case):
    def test_it_reaps_orphans_and_ends_by_a_signal(self):
        require_namespaces()
        process = self.start("unshare", "--user", "--map-root-user", "--pid", "--mount-proc", "--kill-child", *UP)
        self.assertIn("ready\n", iter(process.stdout.readline, ""))
        first, = list_children(process.pid)
        before = list_children(first)
        subprocess.run(["nsenter", f"--target={first}", "--user", "--pid", "--preserve-credentials", "sh", "-c",
                        "sleep 1 &"], check=True)
        self.assertEqual(len(list_children(first)), len(before) + 1)
        wait_until("the orphan is reaped", lambda: list_children(first) == before)
        os.kill(first, signal.SIGTERM)
        self.finish(process, 0)


class WriterOutside(Case):
    def test_its_writes_end_the_run(self):
        address = self.folder / "address"
        drill = self.enterContext(Drill(self.folder, *SHORT, "--outages", "crash", "--", "sh", "-c",
                                        "echo $TIDEMARK_ENDPOINT >new; mv new address; exec sleep 600"))
        port = int(wait_until("the program has started", lambda: address.exists() and address.read_text())
                   .rpartition(":")[2])
        deadline = time.monotonic() + DEADLINE
        while not drill.has_ended() and time.monotonic() < deadline:
            for region in USA, EUROPE:
                try:
                    Client(region, port, timeout=1).put("orders", id=str(time.monotonic()))
                    break
                except (ApiError, Unknown, OSError):
                    pass
            time.sleep(0.05)
        self.assertTrue(drill.has_ended())
        self.assertIn("containers.md", notes.one(drill.finish(HARNESS).report(), "run_failed")["why"])

    def test_the_writes_of_the_check_do_not(self):
        check = f"TIDEMARK_OPERATIONS=/dev/null timeout 5 {shlex.join(WORKER)}; test $? = 124"
        Drill(self.folder, *SHORT, "--outages", "isolated", "--check", check, "--", *WORKER).finish(PASS)


if __name__ == "__main__":
    main()
