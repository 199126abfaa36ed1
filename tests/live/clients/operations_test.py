#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Tests `operation` and `load` of the pip and npm packages. Each case runs a small program without Tidemark's
programs, and reads its file of operations back. A class for each language has the programs."""

import shutil
import signal
import sys
import unittest

from lib.cluster import DEADLINE, ROOT, main, wait_until
from lib.recording import Recording

OPEN_CALLS_MAX = 2000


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
