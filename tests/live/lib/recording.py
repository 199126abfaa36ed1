# SPDX-License-Identifier: Apache-2.0
"""The cases that each helper's `operation` must pass, in every language."""

import json
import os
import subprocess
import tempfile
import time
import uuid
from pathlib import Path

from lib.cluster import DEADLINE, wait_until


class Recording:
    """The cases for one operation, which sdks/java_test.py also runs. `command` is a program of programs/operations."""

    command: tuple = ()
    variables: dict = {}

    def setUp(self):
        self.file = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-operations-")), "operations")

    def start(self, case, file=...):
        """Starts the program. With `file=None` it does not get the variable."""
        variables = {**os.environ, **self.variables, "PATH": "", "TIDEMARK_OPERATIONS": self.file}
        if file is None:
            del variables["TIDEMARK_OPERATIONS"]
        elif file is not ...:
            variables["TIDEMARK_OPERATIONS"] = file
        process = self.enterContext(subprocess.Popen(
            [*self.command, case], env=variables, cwd=self.file.parent, text=True, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        self.addCleanup(process.kill)
        return process

    def output_of(self, case, status=0, file=...):
        """Runs the program. Returns its standard output, and if it must fail, also its standard error."""
        process = self.start(case, file)
        output, errors = process.communicate(timeout=DEADLINE)
        self.assertEqual(process.returncode, status, errors)
        return output + errors if status else output

    def lines(self):
        text = self.file.read_bytes() if self.file.exists() else b""
        return [json.loads(line) for line in text.split(b"\n")[:-1]]

    def starts(self):
        return [line for line in self.lines() if "start" in line]

    def ends(self):
        return {line["id"]: line for line in self.lines() if "end" in line}

    def test_a_success_has_both_halves(self):
        before = time.time() - 0.001  # JavaScript's clock has whole milliseconds
        id = self.output_of("works").strip()
        first, last = self.lines()
        self.assertTrue(before <= first.pop("start") <= last.pop("end") <= time.time())
        self.assertEqual((first, last), ({"id": id, "name": 'a "caf\u00e9"\n'}, {"id": id, "ok": True}))
        self.assertEqual((id[:9], str(uuid.UUID(id)), uuid.UUID(id).version), ("71de0a2c-", id, 4))

    def test_a_failure_has_its_type_and_the_callers_start(self):
        self.assertIn("card 4242", self.output_of("fails", status=1))
        first, last = self.lines()
        self.assertEqual(first["start"], 1700000000.125)
        self.assertEqual(last, {"id": first["id"], "end": last["end"], "ok": False, "error": "Declined"})

    def test_the_start_is_there_while_the_work_hangs(self):
        process = self.start("hangs")
        wait_until("the start is recorded", self.starts)
        process.terminate()
        process.wait(DEADLINE)
        self.assertEqual(len(self.lines()), 1)

    def test_without_the_variable_the_work_still_runs(self):
        for file in None, "":
            self.assertRegex(self.output_of("works", file=file), "^71de0a2c-")
        self.assertEqual(os.listdir(self.file.parent), [])

    def test_a_file_that_cannot_be_written_is_an_error(self):
        for file in "/dev/full", f"{self.file}/absent":
            output = self.output_of("works", status=1, file=file)
            self.assertIn(file, output)
            self.assertNotIn("71de0a2c-", output)

    def test_processes_append_whole_lines(self):
        for process in [self.start("many") for _ in range(3)]:
            self.assertEqual(process.wait(DEADLINE), 0)
        self.assertEqual((len(self.lines()), len(self.ends())), (12000, 6000))
        self.assertEqual({line["id"] for line in self.starts()}, set(self.ends()))
