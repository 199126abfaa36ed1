#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Tests `operation` and `load` of the pip and npm packages. Each case runs a small program without Tidemark's
programs, and reads its file of operations back. A class for each language has the programs."""

import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
import uuid
from pathlib import Path

from lib.cluster import DEADLINE, ROOT, main, wait_until

OPEN_CALLS_MAX = 2000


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


class Load(Recording):
    def stop(self, process, number=signal.SIGTERM):
        process.send_signal(number)
        self.assertEqual(process.communicate(timeout=DEADLINE), ("returned\n", ""))
        self.assertEqual(process.returncode, 0)

    def test_the_schedule_holds_while_calls_hang_or_fail(self):
        process = self.start("mixed")
        wait_until("20 calls have ended", lambda: len(self.ends()) >= 20)
        self.stop(process)
        starts, ends = self.starts(), self.ends()
        for count, line in enumerate(starts):
            self.assertEqual(line["name"], ("hangs", "fails", "works")[count % 3])
            self.assertAlmostEqual(line["start"] - starts[0]["start"], count / 100, delta=1e-5)
        self.assertEqual({(line["name"], ends[line["id"]].get("error")) for line in starts if line["id"] in ends},
                         {("fails", "Declined"), ("works", None)})
        self.assertEqual([line for line in starts if line["id"] in ends and ends[line["id"]]["end"] < line["start"]],
                         [])

    def test_past_the_limit_a_call_fails(self):
        process = self.start("flood")
        wait_until("calls are refused", lambda: len(self.ends()) >= 2)
        self.stop(process, signal.SIGINT)
        self.assertEqual(list(self.ends()), [line["id"] for line in self.starts()[OPEN_CALLS_MAX:]])
        self.assertEqual({(line["ok"], line["error"]) for line in self.ends().values()}, {(False, "TooManyOpenCalls")})

    def test_calls_that_have_ended_do_not_count_towards_the_limit(self):
        process = self.start("quick")
        wait_until("more calls than the limit have ended", lambda: len(self.ends()) > OPEN_CALLS_MAX + 10)
        self.stop(process)
        self.assertEqual({line["ok"] for line in self.ends().values()}, {True})

    def test_a_call_that_the_shutdown_breaks_is_unfinished(self):
        process = self.start("shutdown")
        wait_until("the call has started", self.starts)
        self.stop(process)
        self.assertEqual((len(self.starts()), self.ends()), (1, {}))

    def test_a_load_ends_if_the_file_cannot_be_written(self):
        self.assertIn("/dev/full", self.output_of("quick", status=1, file="/dev/full"))
        self.assertIn("/dev/full", self.output_of("full_at_the_end", status=1))

    def test_bad_arguments_are_refused(self):
        self.assertEqual(self.output_of("refusals").split(), ["TidemarkError"] * 8)
        self.assertEqual(self.lines(), [])


class Python(Load, unittest.TestCase):
    variables = {"PYTHONPATH": f"{ROOT}/chaos/clients/python"}
    command = sys.executable, "-B", f"{ROOT}/tests/live/programs/operations/record.py"

    def test_the_code_of_a_client_error_is_recorded(self):
        self.output_of("client_error", status=1)
        self.assertEqual(self.lines()[1]["error"], "ClientError: ThrottlingException")

    def test_an_exit_or_a_cancellation_leaves_the_operation_unfinished(self):
        self.output_of("interrupted", status=3)
        self.assertEqual(([line["name"] for line in self.starts()], self.ends()), (["cancelled", "exits"], {}))

    def test_work_that_has_not_run_is_no_success(self):
        self.assertEqual(self.output_of("lazy").split(), ["TidemarkError"] * 3)
        self.assertEqual(self.ends(), {})


@unittest.skipUnless(shutil.which("node"), "Node.js is not installed")
class JavaScript(Load, unittest.TestCase):
    command = shutil.which("node"), f"{ROOT}/tests/live/programs/operations/record.mjs"

    def test_whatever_is_thrown_fails_the_operation(self):
        self.output_of("thrown")
        self.assertEqual([(line["ok"], line["error"]) for line in self.ends().values()],
                         [(False, "ThrottlingException"), (False, "String"), (False, "Error")])

    def test_bad_options_of_an_operation_are_refused(self):
        self.assertEqual(self.output_of("bad_options").split(), ["TidemarkError"] * 3)
        self.assertEqual(self.lines(), [])

    def test_without_open_calls_a_slow_cleanup_is_not_cut_short(self):
        process = self.start("slow_cleanup")
        wait_until("a call has ended", self.ends)
        self.stop(process)


if __name__ == "__main__":
    main()
