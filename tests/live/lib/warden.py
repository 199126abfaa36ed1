# SPDX-License-Identifier: Apache-2.0
"""Processes and directories that end with the test, even when the test is killed.

A warden is a small process that reads from a pipe what the test has started. The pipe closes when the test ends. The
warden then kills the processes that are left, with their children, and removes the directories. A signal at the
parent's death would not do: it misses children that are stopped, and it is sent when the starting thread ends."""

import atexit
import contextlib
import functools
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time

from lib.processes import children_of, is_running

lock = threading.Lock()


@functools.cache
def warden():
    process = subprocess.Popen([sys.executable, "-B", os.path.abspath(__file__)], stdin=subprocess.PIPE,
                               stdout=subprocess.DEVNULL, start_new_session=True, text=True)
    atexit.register(process.communicate)
    return process


def tell(kind, subject):
    with lock:
        print(json.dumps([kind, subject]), file=warden().stdin, flush=True)


def directory(prefix, parent=None):
    path = tempfile.mkdtemp(prefix=prefix, dir=parent)
    tell("directory", path)
    return path


def start(command, **options):
    """Like subprocess.Popen. Call `wait` or `kill` for the process, so that the warden forgets its number."""
    process = subprocess.Popen(command, stdin=subprocess.DEVNULL, **options)
    tell("started", process.pid)
    return process


def wait(process, timeout=None):
    status = process.wait(timeout)
    tell("ended", process.pid)
    return status


def kill(process):
    if process.poll() is None:
        kill_tree(process.pid)
    wait(process)


def send(pids, number):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def stop_tree(pid):
    """Stops the process and all its children, and gives their numbers. The parent is first: it starts no more."""
    stopped = []
    while found := [each for each in (pid, *children_of(pid)) if each not in stopped]:
        send(found, signal.SIGSTOP)
        stopped += found
    return stopped


def kill_tree(pid):
    """No process of the tree sees another one die, as when a machine loses power."""
    pids = stop_tree(pid)
    send(pids, signal.SIGKILL)
    while any(map(is_running, pids)):
        time.sleep(0.005)


def keep_watch():
    pids, directories = set(), []
    actions = {"started": pids.add, "ended": pids.discard, "directory": directories.append}
    for kind, subject in map(json.loads, sys.stdin):
        actions[kind](subject)
    for pid in pids:
        kill_tree(pid)
    for path in directories:
        shutil.rmtree(path, ignore_errors=True)


if __name__ == "__main__":
    keep_watch()
