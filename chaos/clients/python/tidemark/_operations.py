# SPDX-License-Identifier: Apache-2.0
"""Records users' operations in the file that TIDEMARK_OPERATIONS names, or in a cluster. An operation has one line for
its start and one for its end, so that Tidemark also sees work that never ends. A line of the file is a single write in
append mode, so processes and threads need no lock."""

import functools
import json
import os
import time
import uuid
from typing import Callable, ContextManager

from ._error import TidemarkError, warn_without_raising

ID_PREFIX = "71de0a2c"  # Tidemark finds an operation's writes by it
ERROR_LENGTH_MAX = 200

Write = Callable[[dict[str, object]], object]  # takes one line, or raises TidemarkError


@functools.cache
def _descriptor_of(path: str) -> int:
    """Opens the file and keeps it open, because calls that hang may use up all other descriptors."""
    return os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o666)


def _append(members: dict[str, object]) -> None:
    if not (path := os.environ.get("TIDEMARK_OPERATIONS")):
        return
    line = json.dumps(members).encode() + b"\n"
    try:
        if os.write(_descriptor_of(path), line) < len(line):
            raise OSError("only a part of the line was written")
    except OSError as error:
        raise TidemarkError(f"Cannot record an operation in {path}: {error}") from error


def record_start(name: str, start: float, write: Write = _append) -> str:
    """Writes the first line of a new operation, and returns its id."""
    id = ID_PREFIX + str(uuid.uuid4())[len(ID_PREFIX):]
    write({"id": id, "name": name, "start": start})
    return id


def record_end(id: str, error: str | None, write: Write = _append) -> None:
    if error is None:
        write({"id": id, "end": time.time(), "ok": True})
    else:
        write({"id": id, "end": time.time(), "ok": False, "error": error[:ERROR_LENGTH_MAX]})


def name_of(error: BaseException) -> str:
    """Returns the error's type, with botocore's error code. It omits the message, which may hold users' data."""
    name = type(error).__name__
    response = getattr(error, "response", None)
    details = response.get("Error") if isinstance(response, dict) else None
    code = details.get("Code") if isinstance(details, dict) else None
    return f"{name}: {code}" if code and code != name else name


class Operation:
    """Records the block of a `with`. One from contextlib would also be a decorator, and as such it would record a
    success for an `async def` that has not run yet."""

    def __init__(self, name: str, start: float | None, write: Write) -> None:
        self._name, self._start, self._write = name, start, write

    def __enter__(self) -> str:
        self._id = record_start(self._name, time.time() if self._start is None else self._start, self._write)
        return self._id

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        if error is None:
            record_end(self._id, None, self._write)
        elif isinstance(error, Exception):
            try:
                record_end(self._id, name_of(error), self._write)
            except TidemarkError as unrecorded:  # it must not hide the work's own error
                warn_without_raising(str(unrecorded))


def operation(name: str, start: float | None = None) -> ContextManager[str]:
    """Records the block of a `with` as one operation, and gives it the operation's id.

    `start` is the `time.time()` at which the work arrived, by default now. An exception fails the operation, and is
    passed on. SystemExit, KeyboardInterrupt and a task's cancellation leave it unfinished. Without TIDEMARK_OPERATIONS
    nothing is recorded. If the file cannot be written, this raises TidemarkError."""
    return Operation(name, start, _append)
