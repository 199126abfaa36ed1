# SPDX-License-Identifier: Apache-2.0
"""A network of its own for a test program. It begins with a loopback interface only, and has no way out.

The program also gets mounts of its own, so it can cover files such as /etc/hosts for itself and its children."""

import os
import shutil
import subprocess
import sys

from lib.inheritance import TEST_NAME
import tempfile

INSIDE = "TIDEMARK_NETWORK"
UNSHARE = ["unshare", "--user", "--map-root-user", "--net", "--mount", "--"]


def enter_network(trial="ip link set lo up"):
    """Starts this program again in the network, unless it is there already. It is skipped if `trial` fails there."""
    if INSIDE not in os.environ:
        if not shutil.which("unshare") or subprocess.run([*UNSHARE, "sh", "-ec", trial], capture_output=True,
                                                         check=False).returncode:
            print(f"{TEST_NAME}: 0 passed, 0 failed, 1 skipped: no right to make a network namespace")
            sys.exit(77)
        os.execvpe(UNSHARE[0], [*UNSHARE, sys.executable, *sys.argv], {**os.environ, INSIDE: "1"})
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def cover(path, text):
    """Puts a file with this text over the machine's file, if there is one."""
    assert INSIDE in os.environ
    if os.path.exists(path):
        with tempfile.NamedTemporaryFile("w") as file:
            file.write(text)
            file.flush()
            subprocess.run(["mount", "--bind", file.name, path], check=True)
