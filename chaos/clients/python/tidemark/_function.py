# SPDX-License-Identifier: Apache-2.0
"""A Lambda function as a pool of processes. As on Lambda, a process takes one event at a time, is frozen between
events, and is killed at the timeout."""

from __future__ import annotations

import atexit
import json
import os
import secrets
import signal
import socket
import subprocess
import sys
import threading
from typing import Any

from ._gateway import ACCOUNT, Trace
from ._lambda import FUNCTION_NAME, function_variables

LOAD_TIMEOUT = 30
EVENT_MAX = 6 << 20
RESULT_MAX = EVENT_MAX + 100  # the figure in Lambda's error message


class EventTooLarge(Exception):
    pass


def _environment_of(handler: str) -> dict[str, str]:
    """Returns Lambda's variables for a new process. The user's environment overrides those before it."""
    return {**function_variables(), "AWS_LAMBDA_INITIALIZATION_TYPE": "on-demand", "TZ": ":UTC",
            "AWS_XRAY_CONTEXT_MISSING": "LOG_ERROR", "AWS_XRAY_DAEMON_ADDRESS": "127.0.0.1:2000",
            **os.environ,
            "AWS_EXECUTION_ENV": f"AWS_Lambda_python{sys.version_info.major}.{sys.version_info.minor}",
            "AWS_LAMBDA_FUNCTION_NAME": FUNCTION_NAME, "LAMBDA_RUNTIME_DIR": os.path.dirname(__file__),
            "LAMBDA_TASK_ROOT": os.getcwd(), "_HANDLER": handler}


class _Runtime:
    def __init__(self, handler: str, timeout: float) -> None:
        arn = f"arn:aws:lambda:{os.environ.get('AWS_REGION', '')}:{ACCOUNT}:function"
        self._channel, theirs = socket.socketpair()
        self._replies = self._channel.makefile("rb")
        with theirs:
            self._process = subprocess.Popen(
                [sys.executable, "-u", "-m", "tidemark._runtime", str(theirs.fileno()), arn, str(timeout)],
                stdin=subprocess.DEVNULL, pass_fds=[theirs.fileno()], env=_environment_of(handler))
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

    def invoke(self, event: Any, trace: Trace) -> str:
        """Returns the text of the handler's result."""
        if len(json.dumps(event, ensure_ascii=False, separators=(",", ":")).encode()) > EVENT_MAX:
            raise EventTooLarge(f"The event is larger than {EVENT_MAX} bytes.")
        # X-Ray's SDKs ignore a header that lacks one of these three fields.
        header = f"Root={trace.root};Parent={secrets.token_hex(8)};Sampled={trace.is_sampled:d}"
        if not self._slots.acquire(blocking=False):
            raise RuntimeError("All of the handler's processes are busy. Raise --concurrency.")
        try:
            runtime = self._take()
            reply = runtime.run(json.dumps({"event": event, "trace": header}) + "\n", self._timeout)
            self._idle.append(runtime)
        finally:
            self._slots.release()
        if "error" in reply:
            raise RuntimeError(reply["error"])
        if len(reply["result"].encode()) > RESULT_MAX:
            raise RuntimeError(f"The result is larger than {RESULT_MAX} bytes.")
        return reply["result"]
