#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""./check itself: it counts truly, leaves no test out, and hands nothing of its caller to the tests.

A copy of the script runs on a small project, with the real CMake, ninja and ctest."""

import ast
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import yaml

from lib import inheritance
from lib.cluster import BUILD, DEADLINE, LIVE, ROOT, main, wait_until
from lib.processes import is_running

COPIED = ("check", ".ci/run", ".ci/progress.sh", ".ci/cache.sh", "tests/count_results.py", "tests/timings.py",
          "tests/live/lib/inheritance.py", "tests/live/lib/share.py", "tests/tidy/c_files.sh")
STUBS = "for name in require_{linux,node} install_{missing,toolchain}; do eval \"$name() { :; }\"; done\n"
PRESETS = {"version": 6, "configurePresets": [{"name": name, "generator": "Ninja", "binaryDir": f"build/{name}"}
                                              for name in ("test", "release")]}
PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(small NONE)
enable_testing()
add_custom_target(check_programs COMMAND sh ${CMAKE_SOURCE_DIR}/build.sh)
add_custom_target(room_first)
add_custom_target(room_second)
file(WRITE ${CMAKE_BINARY_DIR}/tests/rooms.txt "first code/first/a.c\\nsecond code/second/b.c\\n")
function(script name)
  add_test(NAME ${name} COMMAND ${CMAKE_SOURCE_DIR}/${name} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES LABELS "${ARGN}" SKIP_RETURN_CODE 77)
endfunction()
script(one unit room_first)
script(two unit room_second)
script(feature features)
"""
# As nohup in the background of a developer's shell, and worse.
CALLER = ("env", "--ignore-signal=HUP,INT,QUIT", "--block-signal=USR1", f"--unset={inheritance.DONE}", "AWS_PROFILE=x",
          "TIDEMARK_UP_PORT=1", "https_proxy=x", "PGHOST=x", "bash", "-c", 'umask 077; exec "$@"', "-")
SHOW_INHERITED = ("grep -E '^(Umask|SigIgn|SigBlk)' /proc/self/status; "
                  "env | grep -E '^(AWS_PROFILE|TIDEMARK_UP|PG)|_proxy='")
NOTHING_INHERITED = ["Umask:", "0022", "SigBlk:", "0" * 16, "SigIgn:", "0" * 16]


class SmallProject(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-check-")))
        for name in COPIED:
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(Path(ROOT, name), self.root / name)
        self.write({"CMakeLists.txt": PROJECT, "CMakePresets.json": json.dumps(PRESETS), "build.sh": "",
                    ".ci/packages.sh": STUBS, "code/first/a.c": "",
                    "code/first/a.h": "", "code/second/b.c": "", "code/second/only.h": ""})
        self.scripts(one="", two="", feature="")

    def write(self, files):
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)

    def scripts(self, **texts):
        for name, text in texts.items():
            self.write({name: f"#!/bin/sh\necho {name} >>ran\n{text}\n"})
            (self.root / name).chmod(0o755)

    def start(self, *arguments, before=()):
        return subprocess.Popen([*before, self.root / "check", *arguments], cwd=self.root, text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True)

    def ends(self, process, status, last_line):
        output = process.communicate(timeout=DEADLINE)[0]
        self.assertEqual((process.returncode, output.splitlines()[-1]), (status, last_line), output)
        return output

    def ran(self):
        """The tests that have started since the last call."""
        path = self.root / "ran"
        names = sorted(path.read_text().split()) if path.exists() else []
        path.unlink(missing_ok=True)
        return names

    def test_closing_lines_and_skips_are_counted(self):
        self.scripts(one="echo 'one: skipped a: no client'; echo 'one: 7 passed, 0 failed, 1 skipped'",
                     two="echo no browser; exit 77",
                     feature="printf '[  SKIPPED ] b\\n[  SKIPPED ] 1 test(s), listed below:\\n[  SKIPPED ] b\\n'")
        output = self.ends(self.start(), 0, "7 passed, 0 failed, 3 skipped")
        self.assertIn("one: skipped a: no client\n", output)
        self.assertIn("two: skipped: no browser\n", output)

    def test_every_kind_of_failure_is_counted(self):
        self.scripts(one="echo 'one: 3 passed, 0 failed, 0 skipped'; kill -ABRT $$",
                     feature="echo 'feature: 1 passed, 2 failed, 0 skipped'")
        (self.root / "two").unlink()
        output = self.ends(self.start(), 1, "4 passed, 4 failed, 0 skipped")
        self.assertEqual(re.findall(r"^FAILED: (\w+)", output, re.M), ["one", "two", "feature"])
        self.assertIn("one has failed", output)

    def test_a_unit_test_is_judged_by_its_output_too(self):
        self.write({"CMakeLists.txt": PROJECT + "script(early_test unit)"})
        self.scripts(early_test="echo '[ RUN      ] first'")
        self.assertIn("ended before its last case", self.ends(self.start("unit"), 1, "2 passed, 1 failed, 0 skipped"))
        self.scripts(early_test="echo '[  FAILED  ] first'")
        self.ends(self.start("unit"), 1, "2 passed, 1 failed, 0 skipped")

    def test_a_live_test_without_a_closing_line_fails(self):
        self.write({"CMakeLists.txt": PROJECT + "script(live/silent unit)"})
        self.scripts(**{"live/silent": ""})
        self.ends(self.start("unit"), 1, "2 passed, 1 failed, 0 skipped")

    def test_packages_for_tests_are_installed_beside_the_build_and_before_any_test(self):
        self.write({"build.sh": f"touch {self.root}/built", ".ci/packages.sh": STUBS + """check_packages=(client)
            install_missing() {
                [[ ${2-} != client ]] || { until [[ -f built ]]; do sleep 0.1; done; sleep 1; touch installed; }
            }"""})
        self.scripts(one="test -f installed")
        self.ends(self.start("unit"), 0, "2 passed, 0 failed, 0 skipped")

    def test_the_end_lists_measured_times_and_a_recorded_run_gives_the_order(self):
        self.write({"CMakeLists.txt": PROJECT + "set_tests_properties(one two PROPERTIES RESOURCE_LOCK turn)",
                    "tests/timings/test.txt": "", "build/check/times-deep.txt": ""})
        self.scripts(two="sleep 2")
        end = self.ends(self.start(), 0, "3 passed, 0 failed, 0 skipped").rpartition("] ")[2]
        seconds = {name: int(time) for time, name in re.findall(r"^ +(\d+) s  ([^,\n]*)", end, re.M)}
        self.assertGreaterEqual(min(seconds["unit"], seconds["two (test)"]), 2)
        self.assertEqual((self.root / "ran").read_text().split(), ["one", "two", "feature"])
        subprocess.run([self.root / "tests/timings.py", "record"], check=True)
        shutil.rmtree(self.root / "build")
        self.ran()
        self.scripts(two="")
        self.ends(self.start(), 0, "3 passed, 0 failed, 0 skipped")
        self.assertEqual((self.root / "ran").read_text().split(), ["two", "one", "feature"])

    def test_a_stage_that_is_killed_or_has_no_function_fails(self):
        script = (self.root / "check").read_text()
        for broken in "stage_other() {", "stage_unit() { kill -KILL $BASHPID;":
            self.write({"check": script.replace("stage_unit() {", broken)})
            self.ends(self.start(), 1, "1 passed, 1 failed, 0 skipped")

    def test_a_build_that_is_killed_fails(self):
        script = (self.root / "check").read_text()
        self.write({"check": script.replace("build_preset() {", "build_preset() { kill -KILL $BASHPID;")})
        self.ends(self.start(), 1, "0 passed, 1 failed, 0 skipped")

    def test_a_record_has_the_processor_time_and_keeps_the_tests_that_were_left_out(self):
        self.write({"tests/timings/test.txt": "gone 1 9\nleft 1 8 7\n", "build/check/times-deep.txt": "",
                    "build/check/any.left-out": "left\n"})
        self.scripts(two="sleep 1; echo 0m0.0s 0m0.0s; echo 1m2.4s 0m3.4s")
        self.ends(self.start("check"), 0, "3 passed, 0 failed, 0 skipped")
        subprocess.run([self.root / "tests/timings.py", "record"], check=True)
        rows = {name: busy for name, _, _, *busy in map(str.split, (self.root / "tests/timings/test.txt").open())}
        self.assertEqual([rows.get(name) for name in ("gone", "left", "two")], [None, ["7"], ["66"]])

    def test_no_test_runs_after_a_failed_build(self):
        self.write({"build.sh": "echo a mistake; exit 1"})
        self.assertIn("a mistake", self.ends(self.start(), 1, "0 passed, 1 failed, 0 skipped"))
        self.assertEqual(self.ran(), [])

    def test_no_test_runs_beside_a_build(self):
        slow = f"add_custom_target(slow ALL COMMAND sleep 1 COMMAND touch {self.root}/built)"
        self.write({"CMakeLists.txt": PROJECT + slow})
        self.scripts(one="test -f built")
        self.ends(self.start("unit", "release"), 0, "2 passed, 0 failed, 0 skipped")

    def test_three_shares_cover_the_shared_tests_and_each_has_a_third_and_all_others(self):
        shared = {f"./explore_{letter}" for letter in "abcd"}
        self.write({"CMakeLists.txt": PROJECT + "".join(f"script({name} release)\n" for name in [*shared, "other"]),
                    "tests/timings/release.txt": ""})
        self.scripts(**dict.fromkeys([*shared, "other"], ""), **{".ci/sdks.sh": ""})
        shares = []
        for commit, count in ("a0", 4), ("a1", 4), ("a2", 4), ("", 6):  # the install counts too
            process = self.start("live", before=("env", f"TIDEMARK_SHARE={commit}"))
            self.ends(process, 0, f"{count} passed, 0 failed, 0 skipped")
            shares.append(set(self.ran()) - {".ci/sdks.sh"})
        self.assertEqual(set.union(*shares[:3]), shared | {"other"})
        self.assertIn("other", set.intersection(*shares))

    def commit(self, files):
        self.write(files)
        for words in "init -q", "add -A", "-c user.name=a -c user.email=a@b.example commit -qm next":
            subprocess.run(["git", *words.split()], cwd=self.root, check=True)

    def test_clang_tidy_gets_each_file_that_has_changed_since_the_release(self):
        def chosen(commit):
            return set(subprocess.check_output([self.root / "tests/tidy/c_files.sh"], cwd=self.root, text=True,
                                               env={**os.environ, "TIDEMARK_SHARE": commit}).split())
        old = {"code/first/a.c", "code/second/b.c", "c.c"}
        self.commit({"CMakeLists.txt": "project(tidemark VERSION 1)", ".clang-tidy": "", "c.c": ""})
        self.assertEqual(chosen("0"), old)
        self.commit({"CMakeLists.txt": "project(tidemark VERSION 2)", "code/first/a.h": "changed"})
        self.commit({"code/first/a.c": "changed"})
        self.write({"new.c": ""})
        shares, changed = [chosen(commit) for commit in "012"], {"code/first/a.c", "code/first/a.h", "new.c"}
        self.assertEqual((set.intersection(*shares), set.union(*shares), chosen("")), (changed, *[old | changed] * 2))
        self.write({".clang-tidy": "changed"})
        self.assertEqual(chosen("0"), old | {"new.c"})

    def test_a_stage_or_a_path_chooses_its_tests(self):
        for argument, names in (("features", ["feature"]), ("code/first/a.c", ["one"]), ("code/first/a.h", ["one"]),
                                ("code/second/only.h", ["two"]), ("code/", ["one", "two"])):
            with self.subTest(argument):
                self.ends(self.start(argument), 0, f"{len(names)} passed, 0 failed, 0 skipped")
                self.assertEqual(self.ran(), names)

    def test_what_chooses_no_test_does_not_pass(self):
        self.assertIn("no room", self.ends(self.start("build.sh"), 1, "0 passed, 1 failed, 0 skipped"))
        for word in "feature-x", "":
            process = self.start(word)
            self.assertIn(f"{word} is neither a stage nor a file", process.communicate(timeout=DEADLINE)[0])
            self.assertEqual((process.returncode, self.ran()), (2, []))

    def test_ci_runs_both_checks_and_fails_with_either(self):
        self.commit({})
        share = subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=self.root, text=True)
        for failing, status in ("x", 0), ("", 1), ("deep", 1):
            self.write({"check": f'#!/bin/sh\necho "check $1 $TIDEMARK_SHARE"; [ "$1" != "{failing}" ]'})
            done = subprocess.run([self.root / ".ci/run"], text=True, stdout=subprocess.PIPE, check=False)
            self.assertEqual((done.returncode, done.stdout), (status, f"check  {share}check deep {share}"))

    def test_a_warning_is_shown_and_is_an_error_only_in_ci(self):
        self.write({"build.sh": "echo 'a.c:1: warning: unused'; grep -q 'TIDEMARK_WERROR.*=OFF' CMakeCache.txt"})
        plain = "env", "--unset=TIDEMARK_WERROR"
        self.ends(subprocess.Popen([*plain, self.root / ".ci/run", "unit"], text=True, stdout=subprocess.PIPE), 1,
                  "0 passed, 1 failed, 0 skipped")
        self.assertIn("a.c:1: warning", self.ends(self.start("unit", before=plain), 0, "2 passed, 0 failed, 0 skipped"))

    def test_tests_inherit_nothing_from_the_caller(self):
        self.scripts(one=f"({SHOW_INHERITED}) >inherited; true")
        self.ends(self.start("unit", before=CALLER), 0, "2 passed, 0 failed, 0 skipped")
        self.assertEqual((self.root / "inherited").read_text().split(), NOTHING_INHERITED)

    def start_waiting_test(self, before=()):
        self.scripts(feature="echo $$ >pid.new; mv pid.new pid; while [ -e pid ]; do sleep 0.05; done")
        process = self.start("features", before=before)
        wait_until("the test runs", (self.root / "pid").exists)
        return process, int((self.root / "pid").read_text())

    def test_a_hangup_under_nohup_stops_no_test(self):
        process, _ = self.start_waiting_test(before=CALLER)
        os.killpg(process.pid, signal.SIGHUP)
        (self.root / "pid").unlink()
        self.ends(process, 0, "1 passed, 0 failed, 0 skipped")

    def test_an_interrupt_ends_the_tests(self):
        process, pid = self.start_waiting_test()
        os.killpg(process.pid, signal.SIGINT)
        wait_until("the test has ended", lambda: not is_running(pid))
        self.assertNotIn(" passed", process.communicate(timeout=DEADLINE)[0])
        self.assertNotEqual(process.returncode, 0)


class ThisTree(unittest.TestCase):
    def test_a_live_test_that_is_started_by_hand_hands_nothing_on(self):
        script = f"import lib.cluster, subprocess; subprocess.run({SHOW_INHERITED!r}, shell=True)"
        shown = subprocess.check_output([*CALLER, sys.executable, "-Bc", script], text=True, timeout=DEADLINE,
                                        env={**os.environ, "PYTHONPATH": os.path.join(ROOT, "tests", "live")})
        self.assertEqual(shown.split(), NOTHING_INHERITED)

    def test_a_release_waits_for_every_stage(self):
        usage = subprocess.check_output([Path(ROOT, "check"), "--help"], text=True, timeout=DEADLINE)
        jobs = yaml.safe_load(Path(ROOT, ".github/workflows/check.yaml").read_text())["jobs"]
        self.assertCountEqual(jobs.pop("check")["strategy"]["matrix"]["stage"],
                              ["check", *re.findall(r"^ +(\w+) +deep ", usage, re.M)])
        self.assertEqual({job["needs"] for job in jobs.values()}, {"check"})

    def list_tests(self, *options):
        with tempfile.TemporaryDirectory() as folder:  # ctest rewrites the log of the folder that it is given
            Path(folder, "CTestTestfile.cmake").write_text(f'subdirs("{os.path.abspath(BUILD)}")')
            listing = subprocess.check_output(["ctest", "--test-dir", folder, "--show-only=json-v1", *options])
        return {test["name"]: test.get("command", []) for test in json.loads(listing)["tests"]}

    def test_every_test_has_a_label_that_a_stage_runs(self):
        script = Path(ROOT, "check").read_text()
        chosen = "|".join(re.findall(r"run_(?:ctest|share \S+ \S+) \w+ [\w-]+ -L '(.*?)'", script))
        self.assertIn("live/dynamodb/api", self.list_tests("-L", chosen))
        self.assertEqual(self.list_tests("-LE", chosen), {})

    def test_every_class_of_a_file_that_runs_by_classes_is_named(self):
        commands = [*map(" ".join, self.list_tests().values()),
                    *Path(ROOT, "tests/long_runs.cmake").read_text().replace(")", "").splitlines()]
        for path in Path(LIVE).glob("*/*_test.py"):
            pattern = rf"/{path.parent.name}/{path.name}\b(.*)"
            runs = [re.findall(r" ([A-Z]\w*)", found[1]) for each in commands if (found := re.search(pattern, each))]
            classes = [node for node in ast.parse(path.read_text()).body if isinstance(node, ast.ClassDef)]
            bases = {ast.unparse(base) for node in classes for base in node.bases}
            with_cases = {node.name for node in classes if "def test_" in ast.unparse(node)}
            if runs and all(runs):
                self.assertEqual(with_cases - bases - set(sum(runs, [])), set(), f"nothing runs these of {path}")


if __name__ == "__main__":
    main()
