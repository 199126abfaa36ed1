# SPDX-License-Identifier: Apache-2.0
"""Packs the npm and pip packages from this build, and installs them into fresh projects."""

import contextlib
import functools
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from lib.cluster import BUILD, DEADLINE, ROOT, wait_until

CLIENTS = Path(ROOT, "chaos/clients")
EXAMPLES = CLIENTS / "examples"
RUNNERS = Path(ROOT, "tests/live/programs/runners")
PYTHON = Path(ROOT, "build/sdks/pytest/bin/python")  # Debian's is too old for the pip package
WORK = Path(unittest.enterModuleContext(tempfile.TemporaryDirectory(prefix="tidemark-clients-"))).resolve()
PIP = ["-m", "pip", "install", "--no-index", "--no-cache-dir", "--no-compile", "--disable-pip-version-check"]
needs_node = unittest.skipUnless(shutil.which("npm") and (RUNNERS / "node_modules").is_dir(),
                                 "Jest and Vitest are not installed (npm ci in tests/live/programs/runners)")
needs_python = unittest.skipUnless(PYTHON.exists(), "pytest and boto3 are not installed (.ci/sdks.sh live)")
LATE = "-o", "tidemark_early_endpoint=false"  # the examples' pytest.ini has it on


@functools.cache
def packages():
    """The wheel, the sdist and the npm tarball, as the target `clients` makes them."""
    command = [sys.executable, "-B", CLIENTS / "python/backend/tidemark_pack.py", BUILD, WORK / "packages"]
    return dict(zip(("wheel", "sdist", "npm"), subprocess.check_output(command, text=True).splitlines()))


def site_packages(prefix):
    folder, = prefix.glob("lib/python*/site-packages")
    return folder


def open_sockets():
    return {line.split()[9] for kind in ("tcp", "tcp6") for line in Path("/proc/net", kind).read_text().splitlines()}


class Project:
    """A folder with the examples. Its processes have a TMPDIR of their own, and no settings of AWS or Tidemark."""

    def __init__(self, name, examples=EXAMPLES):
        self.folder, self.temporary = WORK / name / "a project", WORK / name / "tmp"
        self.python = self.folder / "venv/bin/python"  # after with_venv
        shutil.copytree(examples, self.folder)
        self.temporary.mkdir()
        self.environment = {
            **{name: os.environ[name] for name in os.environ if not re.match("AWS_|TIDEMARK_|.*_(proxy|PROXY)", name)},
            "TMPDIR": str(self.temporary), "AWS_CONFIG_FILE": os.devnull, "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
            "AWS_EC2_METADATA_DISABLED": "true", "NO_COLOR": "1", "PYTHONDONTWRITEBYTECODE": "1",
            "npm_config_offline": "true", "npm_config_cache": str(WORK / "npm-cache")}

    def with_npm(self, package):
        (self.folder.parent / "node_modules").symlink_to(RUNNERS / "node_modules")
        (self.folder / "package.json").write_text('{"private": true}')
        self.run("npm", "install", "--no-audit", "--no-fund", "--install-links", package)
        return self

    def with_venv(self):
        """Makes an empty environment that also sees the packages of PYTHON: pip, pytest and boto3."""
        self.run(PYTHON, "-m", "venv", "--without-pip", "venv")
        (site_packages(self.folder / "venv") / "pinned.pth").write_text(f"{site_packages(PYTHON.parents[1])}\n")
        return self

    def run(self, *command, status=0, timeout=5 * DEADLINE, **variables):
        done = subprocess.run(command, cwd=self.folder, env={**self.environment, **variables}, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=timeout)
        assert done.returncode == status, f"{command} ended with {done.returncode}:\n{done.stdout}"
        return done.stdout

    @contextlib.contextmanager
    def running(self, *command):
        """Gives the process, and the file of its output. Its whole process group is killed at the end."""
        log = self.folder.parent / "output"
        with open(log, "w") as output, subprocess.Popen(
                command, cwd=self.folder, env=self.environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                start_new_session=True) as process:
            try:
                yield process, log
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)

    def processes(self):
        """Those that run a program of the installed package."""
        found = []
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (process / "exe").readlink().is_relative_to(self.folder):
                    found.append(process)
        return found

    def sockets(self):
        found = set()
        for process in self.processes():
            with contextlib.suppress(OSError):
                for descriptor in list((process / "fd").iterdir()):
                    found.update(re.findall(r"^socket:\[(\d+)\]", os.readlink(descriptor)))
        return found

    def traces(self, sockets=frozenset()):
        return [*self.processes(), *sockets & open_sockets(), *self.temporary.glob("tidemark*")]

    def wait_clean(self, sockets=frozenset()):
        def clean():
            assert not self.traces(sockets), self.traces(sockets)
            return True
        wait_until("no process, port or file is left", clean)
