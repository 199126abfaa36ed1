#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The npm and pip packages, as their users meet them: packed from this build, and installed from those files into
fresh projects. A project has only the package. The test runners and SDKs come from runners/ and python/pytest.txt.

With TIDEMARK_FROM_SOURCE=1, pip also compiles the programs (the target pip_from_source)."""

import base64
import csv
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
import unittest
import zipfile
from pathlib import Path

from lib.cluster import BUILD, DEADLINE, ROOT, TIDEMARK, USA, main, wait_until
from lib.helper_packages import (CLIENTS, EXAMPLES, LATE, PIP, PYTHON, RUNNERS, WORK, Project, needs_node, needs_python,
                                 open_sockets, packages)

PROGRAMS = ["tidemark", "tidemark-disk.so", "tidemark-region", "tidemark-witness"]
VERSION = subprocess.check_output([TIDEMARK, "--version"], text=True).split()[-1]
UP = ["up", "--regions", USA, "--port", "0", "--control", "127.0.0.1:0"]

# Suites that start a cluster, say so in a file, and never end.
JS_HANGS = """test('hangs', async () => {
  await start({ regions: ['us-east-1'] });
  fs.writeFileSync('started', '');
  await new Promise(() => setInterval(() => {}, 1000));
}, 600_000);"""
JEST_HANGS = "const fs = require('fs'), { start } = require('tidemark');" + JS_HANGS
VITEST_HANGS = "import fs from 'fs'; import { start } from 'tidemark'; import { test } from 'vitest';" + JS_HANGS
PYTEST_HANGS = "import time\ndef test_hangs(tidemark):\n    open('started', 'w').close()\n    time.sleep(600)\n"

# Read the variable here, so that the import fails without it, and this client never has the endpoint of AWS.
EARLY_CONFTEST = """import os, boto3, pytest
CLIENT = boto3.client("dynamodb", endpoint_url=os.environ["AWS_ENDPOINT_URL_DYNAMODB"])
TABLES = CLIENT.list_tables()["TableNames"]
"""
EARLY_TESTS = """import pytest
from conftest import CLIENT, TABLES
@pytest.mark.parametrize("order", "ab")
def test_it(tidemark, order):
    CLIENT.put_item(TableName=TABLES[0], Item={"id": {"S": order}})
    assert tidemark.client().scan(TableName="orders")["Items"] == [{"id": {"S": order}}]
"""


class RunnerTest(unittest.TestCase):
    def passes_and_leaves_nothing(self, *command, summary):
        project, sockets = self.project, set()
        files = set(project.folder.iterdir())
        with project.running(*command) as (runner, log):
            wait_until("the runner ends", lambda: sockets.update(project.sockets()) or runner.poll() is not None,
                       5 * DEADLINE, poll=0.05)
            self.assertEqual(runner.returncode, 0, log.read_text())
            self.assertRegex(log.read_text(), summary)
            self.assertTrue(sockets, "no program of the package was seen")
            self.assertEqual(project.traces(sockets), [])
        self.assertEqual(set(project.folder.iterdir()), files)

    def leaves_nothing_when_killed(self, *command):
        project, started = self.project, self.project.folder / "started"
        started.unlink(missing_ok=True)
        with project.running(*command) as (runner, log):
            wait_until("the suite has its cluster", lambda: started.exists() or runner.poll() is not None)
            self.assertIsNone(runner.poll(), log.read_text())
            sockets = project.sockets() & open_sockets()
            self.assertTrue(sockets and list(project.temporary.glob("tidemark*")))
            runner.kill()
            project.wait_clean(sockets)

    def has_the_lambda_command(self, *command):
        """It must get as far as looking for the handler, which a second process does."""
        self.assertRegex(self.project.run(*command, "GET /=absent.get", status=1, PORT="1"),
                         r"(?s)absent.*Cannot load absent.get")

    def command_is_the_program(self, *command):
        self.assertIn("no AWS Region", self.project.run(*command, "up", "--regions", "atlantis", status=2))
        with self.project.running(*command, *UP) as (process, log):
            wait_until("the cluster is ready", lambda: "\nready\n" in log.read_text())
            process.terminate()
            self.assertEqual(process.wait(DEADLINE), 0, log.read_text())
            self.assertEqual(self.project.traces(), [])

    def uses_the_path(self, project, launcher, *program):
        """For a package without programs. The launcher comes first on the PATH, as under npx and in a venv."""
        tools, links = project.folder / "tools", project.folder / "links"
        for folder, names in (tools, ("readlink", "uname", "node")), (links, (TIDEMARK,)):
            folder.mkdir()
            for path in filter(None, map(shutil.which, names)):
                (folder / os.path.basename(path)).symlink_to(path)
        path = f"{launcher.parent}:{tools}"
        self.assertIn("none are on the PATH", project.run(launcher, "--version", status=127, PATH=path))
        self.assertIn(VERSION, project.run(launcher, "--version", PATH=f"{path}:{links}"))
        self.assertIn(VERSION, project.run(launcher, "--version", PATH=path, TIDEMARK_PROGRAMS=str(links)))
        self.assertIn(USA, project.run(*program, PATH=f"{path}:{links}", TIDEMARK_PROGRAMS="none"))
        project.wait_clean()


@needs_node
class Jest(RunnerTest):
    @classmethod
    def setUpClass(cls):
        cls.project = Project("jest").with_npm(packages()["npm"])
        cls.jest = RUNNERS / "node_modules/.bin/jest", f"--cacheDirectory={WORK}/jest-cache"

    def test_the_example(self):
        self.passes_and_leaves_nothing(*self.jest, "jest.test.js", summary=r"Tests: +1 passed, 1 total")

    def test_killed(self):
        (self.project.folder / "hangs.test.js").write_text(JEST_HANGS)
        self.leaves_nothing_when_killed(*self.jest, "hangs.test.js")

    def test_killed_with_workers(self):
        (self.project.folder / "hangs.test.js").write_text(JEST_HANGS)
        self.leaves_nothing_when_killed(*self.jest, "--workerIdleMemoryLimit=1GB", "hangs.test.js")  # forces a worker


@needs_node
class Vitest(RunnerTest):
    @classmethod
    def setUpClass(cls):
        cls.project = Project("vitest").with_npm(packages()["npm"])
        cls.vitest = RUNNERS / "node_modules/.bin/vitest", "run", "--no-cache"
        (cls.project.folder / "hangs.test.mjs").write_text(VITEST_HANGS)

    def test_the_example_in_a_fork(self):
        self.passes_and_leaves_nothing(*self.vitest, "vitest.test.mjs", summary=r"Tests +1 passed \(1\)")

    def test_the_lambda_example_in_a_thread(self):
        self.passes_and_leaves_nothing(*self.vitest, "--pool=threads", "lambda.test.mjs", summary=r"Tests +1 passed")

    def test_killed_with_forks(self):
        self.leaves_nothing_when_killed(*self.vitest, "hangs.test.mjs")

    def test_killed_with_threads(self):
        self.leaves_nothing_when_killed(*self.vitest, "--pool=threads", "hangs.test.mjs")


@needs_node
class Npm(RunnerTest):
    @classmethod
    def setUpClass(cls):
        cls.project = Project("npm").with_npm(packages()["npm"])

    def test_the_api(self):
        shutil.copy(RUNNERS / "api.test.mjs", self.project.folder)
        output = self.project.run("node", "--test-reporter=tap", "api.test.mjs")
        self.assertRegex(output, r"# pass [1-9]\d*\n# fail 0")
        self.project.wait_clean()

    def test_the_command(self):
        self.command_is_the_program(self.project.folder / "node_modules/.bin/tidemark")
        self.has_the_lambda_command("npx", "tidemark-lambda")

    def test_a_cluster_ends_with_npx_unless_it_is_detached(self):
        project = self.project
        with project.running("npx", "tidemark", *UP) as (npx, log):
            wait_until("the cluster is ready", lambda: "\nready\n" in log.read_text())
            npx.terminate()
            project.wait_clean()
        up = json.loads(project.run("npx", "tidemark", *UP, "--detach", "--json").splitlines()[0])
        try:
            self.assertNotIn("WITH_PARENT", Path(f"/proc/{up['pid']}/environ").read_text(errors="replace"))
        finally:
            project.run(TIDEMARK, "stop", "--control", up["control"])

    def test_the_tarball(self):
        self.assertEqual(Path(packages()["npm"]).name, f"tidemark-{VERSION}.tgz")
        with tarfile.open(packages()["npm"]) as tarball:
            self.assertLessEqual({"package/LICENSE", "package/index.d.ts", "package/programs/tidemark-disk.so"},
                                 set(tarball.getnames()))
            for name in PROGRAMS[0], *PROGRAMS[2:]:
                self.assertEqual(tarball.getmember(f"package/programs/{name}").mode, 0o755)

    def test_without_programs(self):
        project = Project("npm-bare").with_npm(CLIENTS / "node")
        self.uses_the_path(project, project.folder / "node_modules/.bin/tidemark", "node", "-e",
                           "require('tidemark').start().then((cluster) => console.log(cluster.regions))")


@needs_python
class Pytest(RunnerTest):
    @classmethod
    def setUpClass(cls):
        cls.project = Project("pytest").with_venv()
        cls.project.run(cls.project.python, *PIP, packages()["wheel"])
        cls.pytest = cls.project.python, "-m", "pytest", "-p", "no:cacheprovider"
        (cls.project.folder / "test_hangs.py").write_text(PYTEST_HANGS)

    def test_the_examples(self):
        self.passes_and_leaves_nothing(*self.pytest, "test_orders.py", "test_lambda.py", summary=r"= 2 passed")

    def test_killed(self):
        self.leaves_nothing_when_killed(*self.pytest, "test_hangs.py")

    def test_killed_with_a_worker(self):
        for more in (), LATE:
            self.leaves_nothing_when_killed(*self.pytest, *more, "-n", "1", "test_hangs.py")

    def test_parameters_reach_the_cluster(self):
        output = self.project.run(*self.pytest, *LATE, "-o", "tidemark_parameters=Stage=test", "test_orders.py",
                                  status=1)
        self.assertIn("no template has a parameter Stage", output)

    def early_suite(self, name, conftest=EARLY_CONFTEST):
        folder = self.project.folder / name
        folder.mkdir()
        (folder / "conftest.py").write_text(conftest)
        (folder / "test_early.py").write_text(EARLY_TESTS)
        return name

    def test_a_client_made_at_import_reaches_the_cluster(self):
        suite = self.early_suite("early")
        for more, summary in ([], "2 passed"), (["-n", "2"], "2 passed"), (["--collect-only"], "2 tests collected"):
            self.passes_and_leaves_nothing(*self.pytest, *more, suite, summary=summary)
        self.assertIn("KeyError: 'AWS_ENDPOINT_URL_DYNAMODB'", self.project.run(*self.pytest, *LATE, suite, status=4))

    def test_nothing_is_imported_if_the_early_start_fails(self):
        suite = self.early_suite("failing", "open('imported', 'w').close()")
        for more, why in ((["-o", "tidemark_regions=atlantis"], "no AWS Region"),
                          (["-o", "tidemark_items=orders", "-n", "2"], "expected TABLE=FILE")):
            output = self.project.run(*self.pytest, *more, suite, status=4)
            self.assertRegex(output, rf"(?s)\AERROR: tidemark_early_endpoint: .*{why}")
        self.assertFalse((self.project.folder / "imported").exists())

    def test_what_comes_too_late_for_the_early_start_is_refused(self):
        override = "\n@pytest.fixture(scope='session')\ndef tidemark_options():\n    return {'seed': 2}\n"
        suite = self.early_suite("override", EARLY_CONFTEST + override)
        self.assertIn("before an override", self.project.run(*self.pytest, suite, status=1))
        suite = self.early_suite("plugin", "pytest_plugins = ['tidemark.pytest_plugin']")
        output = self.project.run(*self.pytest, suite, status=4, PYTEST_DISABLE_PLUGIN_AUTOLOAD="1")
        self.assertIn("which is too late", output)
        self.project.wait_clean()

    def test_the_api_with_two_workers(self):
        shutil.copy(RUNNERS / "api_test.py", self.project.folder)
        (self.project.folder / "seed.json").write_text('{"Item": {"id": {"S": "seed"}}}')
        output = self.project.run(*self.pytest, *LATE, "-n", "2", "-o", "tidemark_items=orders=seed.json",
                                  "api_test.py")
        self.assertRegex(output, r"= \d+ passed")
        self.project.wait_clean()

    def test_the_command(self):
        self.command_is_the_program(self.project.folder / "venv/bin/tidemark")
        self.has_the_lambda_command("venv/bin/tidemark-lambda")


@needs_python
class Backend(RunnerTest):
    def test_the_wheel(self):
        self.assertEqual(Path(packages()["wheel"]).name, f"tidemark-{VERSION}-py3-none-linux_{os.uname().machine}.whl")
        with zipfile.ZipFile(packages()["wheel"]) as wheel:
            *rows, last = csv.reader(wheel.read(f"tidemark-{VERSION}.dist-info/RECORD").decode().splitlines())
            self.assertEqual([row[0] for row in (*rows, last)], wheel.namelist())
            for name, digest, size in rows:
                content = wheel.read(name)
                self.assertEqual(base64.urlsafe_b64decode(digest[7:] + "="), hashlib.sha256(content).digest())
                self.assertEqual(int(size), len(content))
            self.assertLessEqual({"tidemark/py.typed", *(f"tidemark/programs/{name}" for name in PROGRAMS)},
                                 set(wheel.namelist()))

    def test_the_sdist_without_programs(self):
        project = Project("pip-bare").with_venv()
        project.run(project.python, *PIP, "--config-settings", "programs=none", packages()["sdist"])
        self.uses_the_path(project, project.folder / "venv/bin/tidemark", project.python, "-c",
                           "import tidemark; print(tidemark.start().regions)")

    def test_a_failed_build_says_what_to_install(self):
        project = Project("pip-failing")
        build = PYTHON, "-c", "import tidemark_build; tidemark_build.build_wheel('.')"
        backend = str(CLIENTS / "python/backend")
        for lack in {"PATH": str(project.temporary)}, {"CC": "no-such-compiler"}:
            output = project.run(*build, status=1, PYTHONPATH=backend, **lack)
            self.assertRegex(output, r"apt-get install gcc ninja-build .* libuv1-dev .* libminizip-dev\n")
        output = project.run(*build, status=1, PYTHONPATH=backend, TIDEMARK_PROGRAMS=str(project.folder))
        self.assertIn("lacks tidemark, tidemark-region", output)


@needs_node
class Release(unittest.TestCase):
    """The packages of a release, from two archives of this build. One is marked as another processor's."""

    @classmethod
    def setUpClass(cls):
        prefix, cls.out = WORK / "archive", WORK / "release"
        subprocess.run(["cmake", "--install", BUILD, "--prefix", prefix], check=True, stdout=subprocess.DEVNULL)
        archives = []
        for machine in 62, 183:
            with open(prefix / "bin/tidemark", "r+b") as program:
                os.pwrite(program.fileno(), machine.to_bytes(2, "little"), 18)  # e_machine
            archives.append(shutil.make_archive(WORK / str(machine), "tar", prefix))
        subprocess.check_output([sys.executable, "-B", CLIENTS / "python/backend/tidemark_pack.py", *archives, cls.out])

    @needs_python
    def test_pip_chooses_a_wheel_for_each_system(self):
        project = Project("pip-release")
        for ending, *options in ((rf"manylinux_2_\d+_{os.uname().machine}",), ("any", "--platform=macosx_14_0_arm64")):
            self.assertRegex(project.run(PYTHON, "-m", "pip", "download", "--no-index", "--no-deps", *options,
                                         "--find-links", self.out, "tidemark"), rf"Saved .*-{ending}\.whl")

    def test_npm_installs_everywhere_and_runs_the_programs_of_this_machine(self):
        project = Project("npm-release").with_npm(*self.out.glob("*.tgz"))
        package = project.folder / "node_modules/tidemark"
        self.assertEqual({"os", "cpu"} & json.loads((package / "package.json").read_text()).keys(), set())
        self.assertCountEqual(os.listdir(package / "programs"), ["Linux-x86_64", "Linux-aarch64"])
        self.assertIn(VERSION, project.run("node_modules/.bin/tidemark", "--version"))
        self.assertIn(USA, project.run("node", "-e", "require('tidemark').start().then((c) => console.log(c.regions))"))
        project.wait_clean()


if os.environ.get("TIDEMARK_FROM_SOURCE"):
    class FromSource(RunnerTest):
        def installs(self, name, requirement):
            self.project = project = Project(name).with_venv()
            project.run(project.python, *PIP, requirement, timeout=60 * DEADLINE)
            self.passes_and_leaves_nothing(project.python, "-m", "pytest", "-p", "no:cacheprovider", "test_orders.py",
                                           summary=r"= 1 passed")

        def test_git(self):
            self.installs("git", f"git+{Path(ROOT).as_uri()}#subdirectory=chaos/clients/python")

        def test_sdist(self):
            self.installs("sdist", packages()["sdist"])


class Manual(unittest.TestCase):
    def test_it_shows_each_suite_whole_or_links_to_it_and_none_has_over_30_lines(self):
        pages = "".join(Path(ROOT, "docs", page).read_text()
                        for page in ("start/first-test.md", "guides/streams-and-indexes.md"))
        suites = list(EXAMPLES.glob("*test*"))
        self.assertEqual(len(suites), 6)
        for suite in suites:
            with self.subTest(suite.name):
                text = suite.read_text()
                self.assertLessEqual(text.count("\n"), 30)
                self.assertTrue(re.sub(r".*SPDX.*\n", "", text) + "```" in pages or f"/{suite.name})" in pages)

    def test_both_languages_have_the_methods_of_its_table(self):
        declared = (CLIENTS / "node/index.d.ts").read_text().partition("interface Cluster ")[2].partition("\n}")[0]
        node = set(re.findall(r"^  (\w+)[(<]", declared, re.M))
        defined = (CLIENTS / "python/tidemark/_cluster.py").read_text().partition("class Cluster:")[2]
        python = set(re.findall(r"^    def ([a-z]\w+)\(", defined, re.M))
        self.assertEqual({re.sub("([A-Z])", r"_\1", name).lower() for name in node}, python - {"client", "resource"})
        listed = set(re.findall(r"`(\w+)\(", Path(ROOT, "docs/reference/helpers.md").read_text()))
        self.assertEqual((node | {"client", "resource"}) - listed, set())


if __name__ == "__main__":
    main()
