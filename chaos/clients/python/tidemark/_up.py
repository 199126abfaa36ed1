# SPDX-License-Identifier: Apache-2.0
"""The process `tidemark up`, from its start to its end. --with-parent ends it with this process, so nothing here
depends on an exit handler or a thread."""

import json
import os
import reprlib
import selectors
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any, Iterable, Mapping, Sequence

from ._error import TidemarkError
from ._programs import StrPath

LOG_TAIL_BYTES = 64 * 1024
STOP_TIMEOUT = 30  # `up` itself kills its Regions after 5 s

Paths = StrPath | Iterable[StrPath]

# What each option takes, for callers without a type checker.
SHAPES = {
    "tables": "paths, such as 'orders.yaml'",
    "files": "paths, such as 'orders.yaml'",
    "items": "the paths of each table's files, such as {'orders': 'orders.json'}",
    "parameters": "a value for each name, such as {'Stage': 'test'}",
    "homes": "the rules of each table, such as {'orders': {'rules': ['us-east-1']}}",
    "map": "a CSV file for each attribute, such as {'PK': 'tenants.csv'}",
    "limits": "a number for each name, such as {'ttl-delay-ms': 5000}",
}


def _wrong_shape(option: str, value: object) -> TidemarkError:
    return TidemarkError(f"{option}: expected {SHAPES[option]}, but got {reprlib.repr(value)}.")


def paths_of(option: str, files: Paths) -> list[str]:
    given: list[object] = [files]
    if isinstance(files, Iterable) and not isinstance(files, (str, bytes, os.PathLike, Mapping)):
        given = list(files)
    paths = []
    for file in given:
        if not isinstance(file, (str, os.PathLike)):
            raise _wrong_shape(option, file)
        paths.append(os.path.abspath(file))
    return paths


def list_of(names: Iterable[str]) -> list[str]:
    """A lone text is one name, not a list of its letters."""
    return [names] if isinstance(names, str) else list(names)


def entries_of(option: str, mapping: Mapping[str, Any] | None) -> list[tuple[str, Any]]:
    if mapping is not None and not isinstance(mapping, Mapping):
        raise _wrong_shape(option, mapping)
    return list((mapping or {}).items())


def pairs_of(option: str, mapping: Mapping[str, str | int] | None) -> list[str]:
    """Gives NAME=VALUE for each entry. CloudFormation writes True as true."""
    pairs = []
    for name, value in entries_of(option, mapping):
        if not isinstance(value, (str, int, float)):
            raise _wrong_shape(option, {name: value})
        pairs.append(f"{name}={json.dumps(value) if isinstance(value, bool) else value}")
    return pairs


def table_arguments(items: Mapping[str, Paths] | None, parameters: Mapping[str, str] | None) -> list[str]:
    return [*(f"--items={table}={file}" for table, files in entries_of("items", items)
              for file in paths_of("items", files)),
            *(f"--parameters={pair}" for pair in pairs_of("parameters", parameters))]


def _texts_of(option: str, files: Paths) -> dict[str, str]:
    texts = {}
    for path in paths_of(option, files):
        try:
            texts[path] = Path(path).read_text(encoding="utf-8")
        except (OSError, ValueError) as error:
            raise TidemarkError(f"{path} cannot be sent as text ({error}). "
                                "A directory or a compressed file needs Tidemark's programs.") from error
    return texts


def table_body(files: Paths, items: Mapping[str, Paths] | None, parameters: Mapping[str, str] | None) -> dict[str, Any]:
    """The body of POST /v1/tables."""
    return {"tables": _texts_of("files", files),
            "items": {table: _texts_of("items", paths) for table, paths in entries_of("items", items)},
            "parameters": dict(pair.split("=", 1) for pair in pairs_of("parameters", parameters))}


def clean_environment() -> dict[str, str]:
    """The environment without TIDEMARK_UP_*. Those variables are meant for a cluster that the user starts by hand."""
    return {name: value for name, value in os.environ.items() if not name.startswith("TIDEMARK_UP_")}


class Up:
    def __init__(self, program: str, options: Sequence[str]) -> None:
        # A file without a name. A pipe would block the Regions once it is full.
        self._log = tempfile.TemporaryFile("a+b")
        self._last_log = ""
        command = [program, "up", "--json", "--with-parent", "--for-tests", "--port=0", "--control=127.0.0.1:0",
                   *options]
        try:
            self._process = subprocess.Popen(command, env=clean_environment(), stdin=subprocess.DEVNULL,
                                             stdout=subprocess.PIPE, stderr=self._log)
        except OSError as error:
            self._log.close()
            raise TidemarkError(f"tidemark up cannot be started: {error}") from error
        self.pid = self._process.pid

    def ending(self) -> str | None:
        """How the process has ended."""
        code = self._process.poll()
        return None if code is None else f"signal {-code}" if code < 0 else f"exit code {code}"

    def ready(self, timeout: float) -> Any:
        """The first line of `up --json`, once the line `ready` has followed. After a failure the process is gone."""
        try:
            output = self._read_until_ready(time.monotonic() + timeout)
            if output:
                return json.loads(output.partition(b"\n")[0])
        except BaseException:
            self.stop()
            raise
        self.stop()
        if output is None:
            raise TidemarkError(f"tidemark up was not ready after {timeout:g} s:\n{self.log()}")
        raise TidemarkError(f"tidemark up ended before it was ready ({self.ending()}):\n{self.log()}")

    def _read_until_ready(self, deadline: float) -> bytes | None:
        """Gives b'' if the process has ended, and None if the time is over."""
        assert self._process.stdout
        output = b""
        with selectors.DefaultSelector() as selector:
            selector.register(self._process.stdout, selectors.EVENT_READ)
            while b"\nready\n" not in output:
                if not selector.select(deadline - time.monotonic()):
                    return None
                chunk = os.read(self._process.stdout.fileno(), 4096)
                if not chunk:
                    self._wait()  # a signal now would hide its exit code
                    return b""
                output += chunk
        return output

    def log(self) -> str:
        if self._log.closed:
            return self._last_log
        start = max(0, os.fstat(self._log.fileno()).st_size - LOG_TAIL_BYTES)
        return os.pread(self._log.fileno(), LOG_TAIL_BYTES, start).decode(errors="replace")

    def _wait(self) -> None:
        try:
            self._process.wait(STOP_TIMEOUT)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()

    def stop(self) -> None:
        assert self._process.stdout
        self._process.terminate()
        self._wait()
        self._last_log = self.log()
        self._process.stdout.close()
        self._log.close()
