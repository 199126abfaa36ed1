#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Builds the real Dockerfile, and runs the manual's container commands in the engine of engine.py.

run.sh installs the tools and starts this test."""

import json
import os
import platform
import shutil
import subprocess
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path

import engine
from lib.cluster import ROOT, main, wait_until
from lib.manual import PAGES, blocks
from roots import CACHE, copy_node, run

GUIDE = "docs/guides/containers.md"
OWNER = 1234  # of the projects
UNCONFINED = "--security-opt seccomp=unconfined --security-opt apparmor=unconfined"
SHORT = "--outages crash --before 1s --for 7s --after 2s --rto 6s"
docker = None


def example(page, containing):
    """The one block of a page of the manual that contains this text."""
    text, = (block.text for block in blocks(Path(ROOT, page)) if containing in block.text)
    return text


def setUpModule():
    global docker
    if engine.why_not():
        raise unittest.SkipTest(engine.why_not())
    docker = engine.Engine(Path(unittest.enterModuleContext(tempfile.TemporaryDirectory(prefix="tidemark-engine-"))))
    unittest.addModuleCleanup(docker.close)
    docker.add_debian(12)
    trial = docker.shell("docker run --rm debian:12-slim true")
    if trial.returncode != 0:
        raise unittest.SkipTest(f"no container can run here: {trial.stdout}")
    docker.must(example(GUIDE, "-t tidemark"), Path(ROOT), seconds=3600)


def make_project(enter):
    """A user's folder, with the manual's tidemark.yaml."""
    project = Path(enter(tempfile.TemporaryDirectory(prefix="project-")))
    shutil.copytree(Path(ROOT, "docs/examples/container"), project, dirs_exist_ok=True)
    shutil.copy(Path(ROOT, "docs/examples/shop/tables.yaml"), project)
    project.chmod(0o755)
    os.chown(project, OWNER, OWNER)
    return project


def compile_server(to, *options):
    to.parent.mkdir(parents=True, exist_ok=True)
    run("musl-gcc", *options, "-o", to, Path(ROOT, "tests/package/service/server.c"))


def summary_of(folder):
    return json.loads((folder / "outages.json").read_text())


class Case(unittest.TestCase):
    def setUp(self):
        self.addCleanup(docker.remove_containers)

    def assert_owned(self, folder):
        paths = [folder, *folder.rglob("*")]
        self.assertGreater(len(paths), 10)
        self.assertEqual([path for path in paths if path.lstat().st_uid != OWNER], [])

    def needs_compose(self):
        if not docker.shell("docker compose version").stdout.startswith("Docker Compose"):
            self.skipTest("the program docker-compose, of version 2 or newer, is not on the PATH")


class Manual(unittest.TestCase):
    def test_no_block_with_a_docker_command_is_left_out(self):
        for page in PAGES:
            for block in blocks(page):
                if any(line.startswith("docker ") for line in block.text.splitlines()):
                    self.assertEqual(block.marks.get("tested by"), "tests/package/containers.py", page)


class MuslImage(Case):
    """The image has only musl, BusyBox and a service, whose user cannot write to the project."""

    def test_the_compose_file_gives_eight_outages_and_a_report_of_the_hosts_user(self):
        self.needs_compose()
        project = make_project(self.enterContext)
        loader = f"lib/ld-musl-{platform.machine()}.so.1"
        compile_server(project / "root/app/server")
        for source, target in (f"/{loader}", loader), ("/bin/busybox", "bin/busybox"), ("/bin/busybox", "bin/sh"):
            (project / "root" / target).parent.mkdir(exist_ok=True)
            shutil.copy(source, project / "root" / target)
        (project / "Dockerfile").write_text('FROM scratch\nCOPY root /\nCMD ["/app/server", "redis"]\n')
        docker.must("docker build -t redis .", project)
        (project / "Dockerfile").write_text(
            'FROM scratch\nCOPY root /\nUSER 1000\nENV USES_REDIS=1\nWORKDIR /app\nCMD ["/app/server"]\n')
        printed = docker.must(example(GUIDE, "compose run"), project)
        rows = summary_of(project / "runs/drill")["rows"]
        self.assertEqual([row["exit_code"] for row in rows], [0] * 8, printed)
        self.assertTrue(rows[0]["figures"]["failed_over"] and rows[0]["figures"]["writes"] > 100, rows[0])
        self.assert_owned(project / "runs")

        lines = (project / "tidemark.yaml").read_text().splitlines(keepends=True)
        (project / "tidemark.yaml").write_text("".join(line for line in lines if "redis" not in line))
        start, end = example(GUIDE, "compose run").splitlines()
        done = docker.shell(f"{start} {SHORT}", project)
        docker.must(end, project)
        self.assertEqual((done.returncode, summary_of(project / "runs/drill")["exit_code"]), (2, 2), done.stdout)
        self.assertRegex(" ".join(summary_of(project / "runs/drill")["setup"]), "redis.*--allow-port")


class StaticImage(Case):
    """The image holds one static program."""

    @classmethod
    def setUpClass(cls):
        project = make_project(cls.enterClassContext)
        compile_server(project / "server", "-static")
        (project / "Dockerfile").write_text(
            f"FROM scratch\nCOPY server /app/\n{example(GUIDE, 'ENV PATH')}COPY --from=tidemark /opt/tidemark /moved\n")
        docker.must("docker build -t static .", project)

    def run_project(self, options, service="[/app/server]", program="tidemark"):
        self.project = make_project(self.enterContext)
        (self.project / "tidemark.yaml").write_text(
            f"tables: tables.yaml\nsandbox: true\nservice: {{exec: {service}, health: /health, preset: quick}}\n"
            "drill: {requests: [POST /orders], setup: [/app/server, write], check: [/app/server, write]}\n")
        return docker.shell(f'docker run --rm {options} -v "$PWD:/project" -w /project static {program} drill {SHORT}',
                            self.project)

    def test_a_drill_passes_with_lists_for_commands(self):
        for options, program in (UNCONFINED, "tidemark"), (f"--cap-add SYS_ADMIN {UNCONFINED}", "/moved/bin/tidemark"):
            done = self.run_project(options, program=program)
            self.assertEqual(done.returncode, 0, done.stdout)
            row, = summary_of(*self.project.glob("runs/drill/2*"))["rows"]
            self.assertEqual((row["cells"]["check"], row["figures"]["failed_over"]), ("passed", True))
            self.assert_owned(self.project / "runs")

    def test_the_default_profile_and_a_missing_shell_are_named(self):
        done = self.run_project("")
        self.assertEqual(done.returncode, 2)
        self.assertIn("seccomp=unconfined", done.stdout)
        done = self.run_project(UNCONFINED, service="/app/server")
        self.assertEqual(done.returncode, 2)
        self.assertRegex(" ".join(done.stdout.split()), "/bin/sh.* list ")

    def test_the_disk_faults_and_libpq_need_nothing_of_the_image(self):
        docker.must("docker run --rm -w /app static tidemark chaos run disk-full")
        printed = docker.must("docker run --rm static /opt/tidemark/libexec/tidemark/ld.so --library-path "
                              "/opt/tidemark/libexec/tidemark/libraries --list "
                              "/opt/tidemark/libexec/tidemark/libraries/libpq.so.5")
        self.assertIn("libssl", printed)

    def test_each_library_has_its_notice(self):
        listed = docker.must("docker run --rm --entrypoint ls tidemark /opt/tidemark/share/doc/tidemark/third-party")
        self.assertLessEqual({"libc6.txt", "libgcc-s1.txt", "libpq5.txt", "libssl3.txt", "musl.txt"},
                             set(listed.split()))


class NodeImage(Case):
    """A user's image gets Tidemark by the manual's two lines, and runs under Docker's defaults."""

    @classmethod
    def setUpClass(cls):
        project = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="project-")))
        for source, target in (("chaos/clients/examples", "app"), ("tests/package/project", "app"),
                               ("chaos/clients/node", "app/CLONE/chaos/clients/node"),
                               ("tests/live/programs/runners/node_modules", "node_modules")):
            shutil.copytree(Path(ROOT, source), project / target, symlinks=True, dirs_exist_ok=True)
        copy_node(project / "node")
        (project / "app/package.json").write_text(
            json.dumps({"private": True, "scripts": {"test": "jest points.test.js"}}))
        (project / "Dockerfile").write_text(
            "FROM debian:12-slim\nRUN apt-get update && apt-get install -y --no-install-recommends libatomic1\n"
            "COPY node /usr/local\n"
            f"COPY node_modules /node_modules\n{example(GUIDE, 'ENV PATH')}WORKDIR /app\nCOPY app .\n")
        build, cls.explore, cls.drill = example(GUIDE, "tidemark explore").splitlines()
        docker.must(build, project, seconds=1800)

    def test_explore_finds_a_bug(self):
        done = docker.shell(self.explore)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertRegex(done.stdout, r"(?s)1 finding.*points are added once.*lost-answer@")

    def test_a_drill_keeps_its_threshold_on_the_takeover(self):
        self.assertRegex(docker.must(self.drill), r"(?s)--takeover 4s.*drill: pass")

    def test_a_helper_without_programs_starts_a_cluster(self):
        pack = example(GUIDE, "npm pack").splitlines()[0].replace("CLONE", "./CLONE")
        self.assertRegex(docker.must(f"docker run --rm -e npm_config_offline=true my-tests "
                                     f"sh -c '{pack} && npx jest jest.test.js'"), r"Tests: +1 passed, 1 total")


class Cluster(Case):
    """Tidemark's own image."""

    def get(self, port, path="/"):
        """Returns the status from a published port, or None."""
        done = subprocess.run([*docker.inside, "curl", "--silent", "--noproxy", "*", "--output", "/dev/null",
                               "--max-time", "5", "--write-out", "%{http_code}", f"http://127.0.0.1:{port}{path}"],
                              capture_output=True, text=True, check=False)
        return int(done.stdout) or None

    def check_health(self, name):
        """Podman leaves this to systemd, which the test lacks."""
        return docker.shell(f"docker healthcheck run {name}").returncode == 0

    def test_docker_run_publishes_its_ports_and_reaps_orphans(self):
        _, start, kill = example("docs/start/install.md", "docker exec").splitlines()
        with ThreadPoolExecutor() as threads:
            container = threads.submit(docker.shell, start)
            try:
                wait_until("the container is healthy", lambda: self.check_health("tidemark"))
                self.assertEqual([self.get(8474, "/v1/health"), self.get(8000), self.get(8100)], [200] * 3)
                docker.must(kill)
                self.assertEqual([self.get(8100), self.get(8101), self.check_health("tidemark")], [None, 200, True])
                docker.must("docker exec tidemark sh -c 'sleep 0.1 &'; sleep 1")
                states = docker.must("docker exec tidemark sh -c 'grep -h ^State /proc/[0-9]*/status || true'")
                self.assertTrue("sleeping" in states and "zombie" not in states, states)
                self.assertEqual(docker.must("docker exec tidemark id -u").strip(), "10001")
            finally:
                docker.shell("docker stop tidemark")
        self.assertEqual(container.result().returncode, 0, container.result().stdout)

    def test_the_shop_of_compose_yaml_goes_on_beside_a_healthy_container(self):
        self.needs_compose()
        docker.must("docker build chaos/run/example/shop", Path(ROOT))  # apt needs the machine's network
        start, *commands, end = example("docs/guides/ci.md", "compose up").splitlines()
        project = "export COMPOSE_PROJECT_NAME=shop; "
        with ThreadPoolExecutor() as threads:
            started = threads.submit(docker.must, project + start, Path(ROOT))
            while not started.done():
                self.check_health("shop-tidemark-1")
                wait([started], timeout=1)
        started.result()
        docker.must("sleep 15")  # longer than the shop's default day
        printed = docker.must(project + "\n".join(commands), Path(ROOT))
        self.assertRegex(printed, r"(?s)Failover .*us-east-1 went down")
        self.assertEqual(docker.must("docker inspect --format '{{.State.Running}}' shop-shop-1").strip(), "true")
        self.assertEqual(self.get(8101), 200)
        docker.must(project + end, Path(ROOT))


if __name__ == "__main__":
    os.umask(0o022)
    CACHE.mkdir(parents=True, exist_ok=True)
    main()
