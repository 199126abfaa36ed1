#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Plants marked AWS credentials, and searches for them in each command that Tidemark starts, and in the processes of
the helpers for Python and JavaScript. sdks/ does that for Java and Go. The network has only loopback."""

import importlib.util
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from lib import stacks
from lib.cluster import BUILD, DEADLINE, EUROPE, PROGRAMS, ROOT, TIDEMARK, USA, main, wait_until
from lib.drill import Drill
from lib.network import enter_network
from lib.planted_keys import FILES, MARK, assert_made_up, assert_passed, plant, read_variables
from lib.refusals import expect_refusal
from lib.runs import HARNESS, PASS, SLOW, UNKNOWN

CLIENTS = Path(ROOT, "chaos/clients")
TABLES, RUNNERS = CLIENTS / "examples/orders.yaml", Path(PROGRAMS, "runners/node_modules")
UP = "up", "--port=0", "--control=127.0.0.1:0", "--switch=0", f"--regions={USA}"
RESOLVE = (f"{sys.executable} -Wignore {PROGRAMS}/credentials/resolve.py >python.json && "
           f"node --no-warnings {PROGRAMS}/js/resolve_credentials.mjs >node.json")


def note(name):
    """A shell command that saves its variables."""
    return f"env -0 >{name}.$$ && mv {name}.$$ {name}.env"


SERVICE = f"{note('service')} && exec {sys.executable} -m http.server --bind 127.0.0.1 $PORT"


class Planted(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-keys-")))
        self.planted = plant(self, self.folder)
        self.environment = {**os.environ, **self.planted, "HOME": str(self.folder)}

    def write(self, name, content):
        (self.folder / name).write_text(content if isinstance(content, str) else json.dumps(content))

    def call(self, *command, statuses=(0,), **variables):
        done = subprocess.run(command, cwd=self.folder, env=self.environment | variables, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=4 * DEADLINE, check=False)
        self.assertIn(done.returncode, statuses, done.stdout)

    def take(self, name):
        file = self.folder / f"{name}.env"
        variables = read_variables(file)
        file.unlink()
        return variables

    def expect(self, passed, *names):
        for name in names:
            with self.subTest(name, passed=passed):
                if passed:
                    assert_passed(self, self.take(name), self.planted)
                else:
                    assert_made_up(self, self.take(name))

    def scenario(self, program="true", env=None, **cluster):
        self.write("scenario.yaml", {
            "name": "keys", "cluster": {"regions": [USA, EUROPE], "durability": "os", **cluster}, "env": env or {},
            "service": {"exec": SERVICE}, "setup": note("setup"), "check": note("check"),
            "workload": {"kind": "exec", "exec": note("program")}, "expect": {"writes": 0},
            "phases": [{"name": "step", "run": f"{note('step')} && until [ -e program.env ]; do sleep .1; done && "
                                               f"{program}"}]})
        self.call(TIDEMARK, "chaos", "run", "scenario.yaml", "--quiet", statuses=(0, 3))
        return "service", "setup", "program", "step", "check"


class Commands(Planted):
    def test_a_scenario(self):
        self.expect(False, *self.scenario())
        self.expect(False, *self.scenario(sandbox=True))
        self.expect(True, *self.scenario(pass_credentials=True))

    def test_up_and_a_watch(self):
        for passed, options in (False, ()), (False, ("--sandbox",)), (True, ("--pass-credentials",)):
            with subprocess.Popen([TIDEMARK, *UP, "--json", "--service", SERVICE, *options], cwd=self.folder,
                                  env=self.environment, stdout=subprocess.PIPE) as up:
                try:
                    control = json.loads(up.stdout.readline())["control"]
                    wait_until("the service has started", (self.folder / "service.env").exists)
                    self.call(TIDEMARK, "access", "watch", f"--control={control}", *options[:passed], "--",
                              "sh", "-c", note("watched"), statuses=(3,))
                finally:
                    up.terminate()
            self.expect(passed, "service", "watched")

    def test_a_search(self):
        program = (f"{note('program')} && exec {sys.executable} -c 'from lib.cluster import *; "
                   f'Client("{USA}", int(os.environ["TIDEMARK_ENDPOINT"].rpartition(":")[2])).scan("orders")\'')
        for passed, options in (False, ()), (False, ("--sandbox",)), (True, ("--pass-credentials",)):
            self.call(TIDEMARK, "explore", f"--tables={TABLES}", "--runs=1", "--service", SERVICE, "--check",
                      note("check"), *options, "--", "sh", "-c", program, statuses=(0, 1, 3))
            self.expect(passed, "service", "program", "check")

    def test_a_drill(self):
        service = {"exec": f"{note('service')} && exec {stacks.SERVICE}"}
        for passed, settings, options in ((False, {"sandbox": False}, ()), (False, {"sandbox": True}, ()),
                                          (True, {"sandbox": False}, ("--pass-credentials",)),
                                          (True, {"sandbox": False, "pass_credentials": True}, ())):
            self.write("tidemark.yaml", {"tables": stacks.TABLES, "service": service, **settings, "drill": {
                "outages": "crash", "requests": ["GET /get/a"], "setup": note("setup"), "check": note("check"),
                **dict.fromkeys(("before", "for", "after"), "100ms")}})
            Drill(self.folder, *options, out=None, env=self.environment).finish(PASS, HARNESS, UNKNOWN, SLOW)
            self.expect(passed, "service", "setup", "check")

    def test_named_keys_win_and_get_no_token_of_the_user(self):
        named = {"AWS_ACCESS_KEY_ID": "ALICE", "AWS_SECRET_ACCESS_KEY": "secret", "JAVA_OPTS": "-Daws.profile=a"}
        for variables in map(self.take, self.scenario(env=named)):
            self.assertLessEqual(named.items(), variables.items())
            self.assertNotIn(MARK, str(variables))

    def test_made_up_keys_do_not_hide_a_named_profile(self):
        self.write("keys", "[alice]\naws_access_key_id = ALICE\naws_secret_access_key = secret\n")
        self.scenario(f"{sys.executable} -c 'import botocore.session as s; "
                      "print(s.Session().get_credentials().access_key)' >key",
                      env={"AWS_PROFILE": "alice", "AWS_SHARED_CREDENTIALS_FILE": "keys"})
        self.assertEqual((self.folder / "key").read_text(), "ALICE\n")

    def test_a_named_profile_without_its_file_is_refused(self):
        self.write("up.yaml", {"env": {"AWS_PROFILE": "a"}})
        expect_refusal("bad_setting", "pass_credentials", *UP, "--service=true", "--config=up.yaml", cwd=self.folder)
        drill = "drill", "--outages=crash", f"--tables={TABLES}", "--env=AWS_PROFILE=a", "--print"
        expect_refusal("bad_setting", "pass_credentials", *drill, "--", "true")
        self.call(TIDEMARK, *drill, "--pass-credentials", "--", "true")
        self.write("scenario.yaml", {"name": "keys", "env": {"AWS_PROFILE": "a"},
                                     "phases": [{"name": "a", "for": "1s"}],
                                     "workload": {"kind": "exec", "exec": note("program")}})
        self.call(TIDEMARK, "chaos", "run", "scenario.yaml", statuses=(2,))
        self.assertFalse((self.folder / "program.env").exists())


@unittest.skipUnless(importlib.util.find_spec("awscli") and Path(PROGRAMS, "js/node_modules").is_dir(),
                     "the AWS CLI or the JavaScript SDK is not installed")
class Sdks(Planted):
    def resolve(self, **cluster):
        self.scenario(RESOLVE, **cluster)
        return {name: key for file in ("python.json", "node.json")
                for name, key in json.loads((self.folder / file).read_text()).items()}

    def test_they_find_only_made_up_keys(self):
        expected = {**dict.fromkeys(("boto3", "env", "cli", "v3", "v2"), "tidemark"), "profiles": []}
        self.assertEqual(self.resolve(sandbox=True), expected)
        for name in FILES:  # so that the files in HOME count
            del self.environment[name]
        self.assertEqual(self.resolve(), expected)

    def test_they_find_each_planted_key_that_is_passed(self):
        self.assertEqual(self.resolve(pass_credentials=True), {
            **dict.fromkeys(("boto3", "env", "cli", "shared-credentials-file", "config-file", "ec2-credentials-file",
                             "boto-config", "container-role", "iam-role", "v3", "v3 file", "v3 container",
                             "v3 instance", "v2", "v2 AMAZON", "v2 file"), MARK),
            "assume-role-with-web-identity": "a role", "profiles": ["default", MARK, "sso"]})


class Helper(Planted):
    """The cases that Python and JavaScript share."""

    def check_lambda(self, *command):
        for passed, options in (False, ()), (True, ("--pass-credentials",)):
            self.call(*command, *options, "GET /=handler.handle", statuses=(1,), PORT="8080")  # it has no `handle`
            self.expect(passed, "handler")

    def check_search(self, *command):
        """The helper must leave the credentials that the command's own settings have chosen."""
        self.write("named.yaml", {"env": {"AWS_SESSION_TOKEN": "named"}})
        self.call(TIDEMARK, "explore", "--config=named.yaml", "--", *command, statuses=(2, 3))
        self.assertEqual(self.take("import")["AWS_SESSION_TOKEN"], "named")
        self.call(TIDEMARK, "explore", "--pass-credentials", "--", *command, statuses=(2, 3))
        self.expect(True, "import", "test")


class Python(Helper):
    PYTEST = sys.executable, "-m", "pytest", "-q", "-p", "tidemark.pytest_plugin"

    def setUp(self):
        super().setUp()
        self.environment |= {"PYTHONPATH": str(CLIENTS / "python"), "TIDEMARK_PROGRAMS": BUILD,
                             "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
        self.write("conftest.py", f"import os, pytest\nos.system('{note('conftest')}')\n")
        self.write("test_it.py", f"import os\nos.system('{note('import')}')\n"
                                 f"def test_it(tidemark):\n    os.system('{note('test')}')\n")

    def test_a_project_with_settings(self):
        self.write("pytest.ini", f"[pytest]\ntidemark_regions = {USA}\n")
        self.call(*self.PYTEST)
        self.expect(False, "conftest", "import", "test")
        self.call(*self.PYTEST, "-o", "tidemark_pass_credentials=true")
        self.expect(True, "conftest", "import", "test")

    def test_a_plugin_that_is_only_installed_changes_nothing_until_it_is_used(self):
        self.call(*self.PYTEST)
        self.expect(True, "conftest", "import")
        self.expect(False, "test")

    def test_options_in_conftest_are_settings(self):
        for passed in False, True:
            self.write("conftest.py", "import pytest\n@pytest.fixture(scope='session')\ndef tidemark_options():\n"
                                      f"    return {{'regions': ['{USA}'], 'pass_credentials': {passed}}}\n")
            self.call(*self.PYTEST)
            self.expect(False, "import")
            self.expect(passed, "test")

    def test_under_a_search(self):
        self.write("pytest.ini", f"[pytest]\ntidemark_regions = {USA}\n")
        self.check_search(*self.PYTEST)

    def test_lambda_handlers(self):
        self.write("handler.py", f"import os\nos.system('{note('handler')}')\n")
        self.check_lambda(sys.executable, "-m", "tidemark._serve")


@unittest.skipUnless(RUNNERS.is_dir(), "Jest and Vitest are not installed")
class JavaScript(Helper):
    def setUp(self):
        super().setUp()
        self.environment["TIDEMARK_PROGRAMS"] = BUILD
        shutil.copytree(CLIENTS / "node", self.folder / "node_modules/tidemark")
        self.write("package.json", {"jest": {"globalSetup": "tidemark/setup"}})
        self.write("vitest.config.mjs", "export default { test: { globals: true, globalSetup: 'tidemark/setup' } };")
        self.write("it.test.js", f"""
            const {{ execSync }} = require('node:child_process');
            execSync('{note('import')}');
            (globalThis.test ?? ((name, body) => body()))('it', async () => {{
              const passCredentials = process.argv.includes('pass');
              const cluster = await require('tidemark').start({{ regions: ['{USA}'], passCredentials }});
              execSync('{note('test')}', {{ env: {{ ...process.env, ...cluster.env }} }});
              await cluster.stop();
            }}, 60_000);""")

    def test_the_setup_of_jest_and_vitest(self):
        for command in (RUNNERS / ".bin/jest", "--no-watchman"), (RUNNERS / ".bin/vitest", "run"):
            self.call(*command)
            self.expect(False, "import", "test")

    def test_without_the_setup_the_start_hides_them(self):
        self.call("node", "it.test.js")
        self.expect(True, "import")
        self.expect(False, "test")

    def test_the_option_brings_them_back(self):
        self.call("node", "--require=tidemark/setup", "it.test.js", "pass")
        self.expect(False, "import")
        self.expect(True, "test")

    def test_under_a_search(self):
        self.check_search("node", "--require=tidemark/setup", "it.test.js")

    def test_lambda_handlers(self):
        self.write("handler.js", f"require('node:child_process').execSync('{note('handler')}');")
        self.check_lambda("node_modules/tidemark/bin/tidemark-lambda")


if __name__ == "__main__":
    enter_network()
    main()
