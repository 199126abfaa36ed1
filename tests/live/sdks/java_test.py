#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The Java helper as a user gets it: the jar is built and installed by the manual's commands, and projects outside the
tree use it. Most assertions are in the JUnit classes of programs/java/features."""

import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import unittest
import zipfile
from pathlib import Path
from xml.etree import ElementTree

from lib.cluster import BUILD, DEADLINE, PROGRAMS, ROOT, TIDEMARK, Cluster, main, wait_until
from lib.manual import blocks
from lib.planted_keys import assert_made_up, assert_passed, plant, read_variables
from lib.processes import children_of, is_running
from lib.recording import Recording
from lib.sdk_examples import QUICK_JVM

EXAMPLES = Path(ROOT, "chaos/clients/examples")
VERSION = subprocess.check_output([TIDEMARK, "--version"], text=True).split()[-1]
SCRATCH = tempfile.TemporaryDirectory(prefix="tidemark-java-")
WORK = Path(SCRATCH.name)
PROJECT, REPOSITORY, JAR = WORK / "a project", WORK / "repository", WORK / f"build/dist/tidemark-{VERSION}.jar"
MAVEN = "mvn", "--batch-mode", "--quiet"
PARALLEL = [f"-Djunit.jupiter.execution.parallel.{setting}"
            for setting in ("enabled=true", "config.strategy=fixed", "config.fixed.parallelism=6")]


def run(*command, cwd=PROJECT, **variables):
    done = subprocess.run(command, cwd=cwd, env=os.environ | variables, stdin=subprocess.DEVNULL, text=True,
                          errors="replace", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=15 * DEADLINE)
    if done.returncode:
        raise AssertionError(f"{command} ended with {done.returncode}:\n{done.stdout}")
    return done.stdout


def add_options(variable, options):
    os.environ[variable] = f"{os.environ.get(variable, '')} {options}"


def setUpModule():
    unittest.addModuleCleanup(SCRATCH.cleanup)
    os.environ["TIDEMARK_PROGRAMS"] = BUILD
    add_options("JAVA_TOOL_OPTIONS", QUICK_JVM)
    build, install = (block.text for block in blocks(Path(ROOT, "docs/reference/java.md")) if block.language == "sh")
    (WORK / "chaos").mkdir()
    (WORK / "chaos/package").symlink_to(Path(ROOT, "chaos/package"))
    run("bash", "-ec", build, cwd=WORK)

    # Share all of the user's cache but our own group. So no stale jar is read there, and none is left there.
    REPOSITORY.mkdir()
    for group in Path.home().glob(".m2/repository/*"):
        if group.name != "tidemark":
            (REPOSITORY / group.name).symlink_to(group)
    add_options("MAVEN_OPTS", f"-Dmaven.repo.local={REPOSITORY}")
    run("bash", "-ec", install, cwd=WORK)

    shutil.copytree(EXAMPLES / "java", PROJECT, ignore=shutil.ignore_patterns("target"))
    shutil.copytree(Path(PROGRAMS, "java/features"), PROJECT / "src/test/java/features")
    run(*MAVEN, "test", "-Dtest=OrdersTest#withTheSyncClient")  # compiles and downloads for the runs of surefire:test


class Jar(unittest.TestCase):
    def test_it_has_its_pom_and_forces_no_dependency(self):
        with zipfile.ZipFile(JAR) as jar, zipfile.ZipFile(JAR.with_stem(f"{JAR.stem}-sources")) as sources:
            self.assertIn("META-INF/LICENSE", jar.namelist())
            self.assertIn("tidemark/Cluster.java", sources.namelist())
        pom = ElementTree.parse(REPOSITORY / f"tidemark/tidemark/{VERSION}/{JAR.stem}.pom")
        self.assertEqual({each.findtext("{*}scope") for each in pom.iterfind(".//{*}dependency")}, {"provided"})

    def test_the_example_has_the_table_of_the_other_languages(self):
        self.assertEqual((PROJECT / "src/test/resources/orders.yaml").read_text(),
                         (EXAMPLES / "orders.yaml").read_text())


class Operations(Recording, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        classes = WORK / "recorder"
        run("javac", "-Xlint:all", "-Werror", "-cp", JAR, "-d", classes, Path(PROGRAMS, "operations/Recorder.java"))
        cls.command = shutil.which("java"), "-cp", f"{JAR}:{classes}", "Recorder"

    def test_an_interruption_leaves_the_operation_unfinished(self):
        for case in "interrupted", "aborted":
            self.output_of(case, status=1)
        self.assertEqual((len(self.starts()), self.ends()), (2, {}))


class Maven(unittest.TestCase):
    def passes(self, classes, *options, junit="6", **variables):
        reports = PROJECT / "target/surefire-reports"
        shutil.rmtree(reports, ignore_errors=True)
        run(*MAVEN, "test", f"-Dtest={','.join(classes)}", *options, **variables)
        text = "".join(report.read_text() for report in reports.glob("*.xml"))
        self.assertIn(f"junit-jupiter-api-{junit}.", text)
        self.assertNotIn("<skipped", text)
        for name in classes:
            self.assertRegex(text, rf'<testcase [^>]*classname="\w+\.{name}')

    def test_the_example_and_each_method_in_junit_6(self):
        self.passes(["OrdersTest", "MethodsTest", "SearchTest", "StartTest", "TurnTest", "JsonTextTest"],
                    TIDEMARK_UP_REGIONS="not for a helper")

    def test_nested_and_parallel_tests_with_programs_on_the_path(self):
        launcher = WORK / "launcher/tidemark"
        launcher.parent.mkdir()
        launcher.touch(0o755)
        self.passes(["LifecycleTest"], *PARALLEL, TIDEMARK_PROGRAMS="",
                    PATH=f"{launcher.parent}:{BUILD}:{os.environ['PATH']}")

    def test_with_junit_5(self):
        # Each class gets its own JVM, because LifecycleTest counts the clusters.
        self.passes(["OrdersTest", "LifecycleTest"], "-Djunit.version=5.14.5", "-DreuseForks=false", *PARALLEL,
                    junit="5")

    def test_it_borrows_the_cluster_of_the_command_explore(self):
        run(TIDEMARK, "explore", "--faults=refused", "--out=search", "--",
            *MAVEN, "surefire:test", "-Dtest=BorrowedTest")
        report = json.loads((PROJECT / "search/explore.json").read_text())
        self.assertEqual((report["points"], report["complete"], report["findings"]), (1, True, []))

    def test_planted_credentials_are_hidden_unless_they_are_passed(self):
        planted = plant(self, self.enterContext(tempfile.TemporaryDirectory()))
        del planted["MAVEN_OPTS"]  # Maven's script changes it
        run(*MAVEN, "surefire:test", "-Dtest=PlantedTest", **planted)
        assert_made_up(self, read_variables(PROJECT / "child.env"))
        assert_passed(self, read_variables(PROJECT / "passed.env"), planted)

    def test_no_cluster_outlives_a_killed_runner(self):
        for victim in "fork", "mvn":
            with self.subTest(victim):
                self.kill(victim)

    def kill(self, victim):
        pid_file, temporary = WORK / f"{victim}.pid", WORK / victim
        temporary.mkdir()
        with subprocess.Popen([*MAVEN, "surefire:test", "-Dtest=KilledTest", f"-DpidFile={pid_file}"], cwd=PROJECT,
                              env=os.environ | {"TMPDIR": str(temporary)}, stdin=subprocess.DEVNULL,
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True) as maven:
            try:
                fork = int(wait_until("the test runs", lambda: pid_file.exists() and pid_file.read_text(),
                                      5 * DEADLINE))
                cluster = children_of(fork)
                self.assertNotEqual(fork, maven.pid)
                self.assertGreaterEqual(len(cluster), 3)
                self.assertTrue(os.listdir(temporary))
                os.kill(fork if victim == "fork" else maven.pid, signal.SIGKILL)
                wait_until("the cluster has ended", lambda: not any(map(is_running, cluster)), 2 * DEADLINE)
                wait_until("its data is gone", lambda: not os.listdir(temporary))
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(maven.pid, signal.SIGKILL)


class Gradle(unittest.TestCase):
    def test_it_attaches_without_junit_programs_or_the_proxy(self):
        project = shutil.copytree(Path(PROGRAMS, "java/gradle"), WORK / "gradle")
        (project / "libs").mkdir()
        shutil.copy(JAR, project / "libs")
        run("gradle", "--no-daemon", "--quiet", "saveClasspath", cwd=project)
        template = (EXAMPLES / "orders.yaml").read_text().replace("TableName: orders", "TableName: !Ref Name")
        (project / "tables.yaml").write_text("Parameters: {Name: {Type: String}}\n" + template)
        with Cluster() as cluster, socket.socket() as proxy:
            proxy.bind(("127.0.0.1", 0))  # it does not listen, so a request through it would fail
            output = run(shutil.which("java"), "-cp", (project / "classpath").read_text(), "-Dhttp.nonProxyHosts=",
                         "-Dhttp.proxyHost=127.0.0.1", f"-Dhttp.proxyPort={proxy.getsockname()[1]}", "plain.Plain",
                         "tables.yaml", cwd=project, PATH="", TIDEMARK_PROGRAMS="", TIDEMARK_CONTROL=cluster.control)
        self.assertIn("missing: 0", output)


if __name__ == "__main__":
    main()
