# SPDX-License-Identifier: Apache-2.0
"""Runs `tidemark --sandbox` as an ordinary user, also when the tests run as root.

A client without an endpoint would call the real AWS if the sandbox failed. So start each one through guarded()."""

import os
import pwd
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from lib.cluster import BUILD

NOT_ISOLATED = 97
GUARD = f"""if [ "$(sed -n 's/^ *\\([^:]*\\):.*/\\1/p' /proc/net/dev)" != lo ]; then
    echo 'this network has more than loopback' >&2; exit {NOT_ISOLATED}
fi
exec "$@"
"""


def guarded(*words):
    """Returns a command that runs the words only if its network has no interface but loopback."""
    return ["sh", "-c", GUARD, "guard", *map(str, words)]


def ordinary_user():
    """Returns the arguments of Popen that give up root."""
    nobody = pwd.getpwnam("nobody")
    return {"user": nobody.pw_uid, "group": nobody.pw_gid, "extra_groups": []} if os.getuid() == 0 else {}


def require_namespaces():
    """Skips the test where namespaces are forbidden. It does not ask Tidemark, whose bug must not skip a test."""
    trial = subprocess.run(["unshare", "--user", "--map-root-user", "--net", "--mount", *guarded("true")], cwd="/",
                           capture_output=True, text=True, check=False, **ordinary_user())
    if trial.returncode == NOT_ISOLATED:
        raise unittest.SkipTest("this kernel gives each new network further interfaces, so the guard cannot pass")
    if trial.returncode != 0:
        raise unittest.SkipTest(f"user namespaces are forbidden here: {trial.stderr.strip()}")


class Workplace:
    """A folder of the ordinary user, with Tidemark's programs. That user may be unable to read the source tree."""

    def __init__(self, test):
        require_namespaces()
        self.test, self.folder = test, Path(tempfile.mkdtemp(prefix="tidemark-sandbox-"))
        test.addCleanup(shutil.rmtree, self.folder)
        os.chown(self.folder, ordinary_user().get("user", -1), ordinary_user().get("group", -1))
        for program in Path(BUILD).glob("*tidemark*"):
            if program.is_file():
                self.add(program)
        self.tidemark = self.folder / "tidemark"

    def add(self, source):
        """Puts a file or a directory into the folder, and returns its new path. Do not change it: it may be a link."""
        def link(original, copy):
            if os.stat(original).st_mode & 0o004:
                try:
                    return os.link(original, copy)
                except OSError:
                    pass
            return os.chmod(shutil.copyfile(original, copy), 0o755)

        target = self.folder / Path(source).name
        if Path(source).is_dir():
            shutil.copytree(source, target, symlinks=True, copy_function=link)
        else:
            link(source, target)
        return target

    def without_namespaces(self):
        """Returns a wrapper under which namespaces are forbidden. The limits are those of its own user namespace."""
        wrapper = ["unshare", "--user", "--map-root-user", "sh", "-ec",
                   'for kind in user net; do echo 0 >/proc/sys/user/max_${kind}_namespaces; done; exec "$@"', "sh"]
        if self.run("--version", wrapper=wrapper)[0] != 0:
            self.test.skipTest("a user namespace cannot set its own limits here")
        return wrapper

    def process_options(self, env=None):
        """Returns the arguments of Popen for a process of the ordinary user in the folder."""
        variables = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        variables |= {"HOME": str(self.folder), "TMPDIR": str(self.folder), **(env or {})}
        return {"cwd": self.folder, "env": variables, "stdin": subprocess.DEVNULL, **ordinary_user()}

    def start(self, *words, env=None, wrapper=()):
        """Starts `tidemark WORDS` in the folder, with both outputs in one pipe. It ends with the test at the latest."""
        process = self.test.enterContext(subprocess.Popen(
            [*wrapper, self.tidemark, *map(str, words)], text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            **self.process_options(env)))
        self.test.addCleanup(process.terminate)
        return process

    def run(self, *words, timeout=300, **options):
        """Returns the exit code and the output of `tidemark WORDS`."""
        process = self.start(*words, **options)
        output = process.communicate(timeout=timeout)[0]
        return process.returncode, output
