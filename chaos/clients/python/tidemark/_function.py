# SPDX-License-Identifier: Apache-2.0
"""A Lambda function as a pool of processes. As on Lambda, a process takes one event at a time, is frozen between
events, and is killed at the timeout."""

from __future__ import annotations

import atexit
import json
import os
import signal
import socket
import subprocess
import sys
import threading
from typing import Any

from ._gateway import ACCOUNT
from ._lambda import FUNCTION_NAME

LOAD_TIMEOUT = 30
PAYLOAD_MAX = 6 << 20


class _Runtime:
    def __init__(self, handler: str, timeout: float) -> None:
        variables = {"AWS_LAMBDA_FUNCTION_NAME": FUNCTION_NAME, "LAMBDA_TASK_ROOT": os.getcwd(), "_HANDLER": handler}
        arn = f"arn:aws:lambda:{os.environ.get('AWS_REGION', '')}:{ACCOUNT}:function"
        self._channel, theirs = socket.socketpair()
        self._replies = self._channel.makefile("rb")
        with theirs:
            self._process = subprocess.Popen(
                [sys.executable, "-u", "-m", "tidemark._runtime", str(theirs.fileno()), arn, str(timeout)],
                stdin=subprocess.DEVNULL, pass_fds=[theirs.fileno()], env={**os.environ, **variables})
        atexit.register(self._process.kill)
        self.run("", LOAD_TIMEOUT)

    def run(self, line: str, timeout: float) -> Any:
        """Lets the process run until it replies. If it does not, this kills it and raises."""
        self._process.send_signal(signal.SIGCONT)
        try:
            self._channel.settimeout(timeout)
            self._channel.sendall(line.encode())
            reply = json.loads(self._replies.readline())
        except (OSError, ValueError) as error:
            self._process.kill()
            self._process.wait()
            atexit.unregister(self._process.kill)
            self._replies.close()
            self._channel.close()
            raise RuntimeError(f"Task timed out after {timeout:.2f} seconds" if isinstance(error, socket.timeout)
                               else "The handler's process has exited.") from None
        self._process.send_signal(signal.SIGSTOP)
        return reply


class Function:
    def __init__(self, handler: str, timeout: float, concurrency: int) -> None:
        """Loads the handler once, so that a wrong name fails at the start."""
        self._handler, self._timeout, self._slots = handler, timeout, threading.Semaphore(concurrency)
        self._idle = [_Runtime(handler, timeout)]

    def _take(self) -> _Runtime:
        try:
            return self._idle.pop()
        except IndexError:
            return _Runtime(self._handler, self._timeout)

    def invoke(self, event: Any) -> Any:
        if not self._slots.acquire(blocking=False):
            raise RuntimeError("All of the handler's processes are busy. Raise --concurrency.")
        try:
            runtime = self._take()
            reply = runtime.run(json.dumps(event) + "\n", self._timeout)
            self._idle.append(runtime)
        finally:
            self._slots.release()
        if "error" in reply:
            raise RuntimeError(reply["error"])
        if len(json.dumps(reply["result"], ensure_ascii=False).encode()) > PAYLOAD_MAX:
            raise RuntimeError(f"The result is larger than {PAYLOAD_MAX} bytes.")
        return reply["result"]
