# SPDX-License-Identifier: Apache-2.0
"""Processes and ports of this machine, as the live tests need to know them."""

import atexit
import functools
import os
import random
import re
import shutil
import socket
import tempfile
import time


@functools.cache
def debian_first() -> str:
    """Folders to put first on PATH. They have Debian's python3 and aws, but the Node of this test's own PATH,
    because Debian's is too old."""
    folder = tempfile.mkdtemp(prefix="tidemark-node-")
    atexit.register(shutil.rmtree, folder)
    for name in "node", "npm", "npx":
        if program := shutil.which(name):
            os.symlink(os.path.abspath(program), os.path.join(folder, name))
    return f"{folder}:/usr/bin"


def children_of(pid: int) -> list[int]:
    found: list[int] = []
    try:
        for thread in os.listdir(f"/proc/{pid}/task"):
            with open(f"/proc/{pid}/task/{thread}/children") as listing:
                found += [int(child) for child in listing.read().split()]
    except OSError:
        pass
    return found + [grandchild for child in found for grandchild in children_of(child)]


def is_running(pid: int) -> bool:
    try:
        with open(f"/proc/{pid}/stat") as stat:
            return stat.read().rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False


def peak_kib(pid: int) -> int:
    with open(f"/proc/{pid}/status") as status:
        return int(re.findall(r"VmHWM:\s+(\d+)", status.read())[0])


def free_ports(count: int) -> int:
    """The first of `count` ports in a row, below those that the system gives to clients."""
    for _ in range(1000):
        first = random.randrange(10000, 32000 - count)
        sockets = []
        try:
            for port in range(first, first + count):
                sockets.append(socket.socket())
                sockets[-1].bind(("127.0.0.1", port))
            return first
        except OSError:
            continue
        finally:
            for each in sockets:
                each.close()
    raise AssertionError("No free ports were found")


def hold_port(port: int) -> socket.socket:
    """Keeps free_ports from giving the port away while its server is down. That server can still listen on it."""
    hold = socket.socket()
    hold.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    for _ in range(500):
        try:
            hold.bind(("127.0.0.1", port))
            return hold
        except OSError:  # a child that another thread has forked keeps the socket of free_ports until its exec
            time.sleep(0.01)
    raise AssertionError(f"Port {port} is taken")
