# SPDX-License-Identifier: Apache-2.0
"""The loop over the routes /v1/explore, which plan the runs and judge them. A run that hangs is interrupted, but its
threads cannot be, and their calls would count as those of the next run. So such a run is the search's last."""

from __future__ import annotations

import inspect
import json
import os
import re
import signal
import sys
import threading
import time
import traceback
import warnings
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Callable, Iterable, Iterator

from ._error import TidemarkError, TidemarkWarning
from ._http import given
from ._programs import StrPath
from ._up import list_of

if TYPE_CHECKING:
    from ._cluster import Cluster, Json

ROUTE = "/v1/explore"
MESSAGE_MAX = 4000  # characters; the report keeps fewer
WAIT_MAX = 10 ** 6  # seconds; the cluster ends the wait for a run
INTERRUPT_EVERY = 1.0  # seconds; a bare `except` swallows an interruption
BUSY_POLL, BUSY_POLLS_MAX = 0.05, 200
CALLERS = "tidemark", "_pytest", "pluggy", "unittest"


class Overdue(BaseException):
    """Interrupts a run that has had its time. It is no Exception, so that the program's retries let it pass."""


def under_command() -> bool:
    """Whether `tidemark explore` has started this program."""
    return os.environ.get("TIDEMARK_EXPLORE") == "1"


def _is_of(error: BaseException, *classes: str) -> bool:
    """Takes MODULE:CLASS, and imports nothing: without its module there is no such error."""
    return any(isinstance(error, getattr(sys.modules.get(module), name, ()))
               for module, _, name in (each.partition(":") for each in classes))


def is_exit(error: BaseException) -> bool:
    """Whether the user wants the whole session to end."""
    return _is_of(error, "builtins:KeyboardInterrupt", "bdb:BdbQuit", "_pytest.outcomes:Exit")


def _is_skip(error: BaseException) -> bool:
    return _is_of(error, "unittest:SkipTest", "_pytest.outcomes:Skipped", "_pytest.outcomes:XFailed")


def _message_of(error: BaseException) -> str:
    """The control API takes no NUL and no surrogate. Colours would show as their codes."""
    text = "".join(traceback.format_exception_only(type(error), error))
    return re.sub("[\0\ud800-\udfff]", "\ufffd", re.sub(r"\x1b\[[\d;]*m", "", text)[:MESSAGE_MAX]).strip()


def _from_users_frame(error: BaseException) -> BaseException:
    """pytest shortens the traceback of an error, but not that of its cause."""
    entry = error.__traceback__
    while entry and entry.tb_next and entry.tb_frame.f_globals.get("__name__", "").partition(".")[0] in CALLERS:
        entry = entry.tb_next
    return error.with_traceback(entry)


def _read_accepted(path: StrPath) -> str:
    try:
        return Path(path).read_text(encoding="utf-8")
    except (OSError, UnicodeError) as error:
        raise TidemarkError(f"accept: {error}") from None


def _present_test() -> str | None:
    """pytest's name for the test, without the phase that follows it."""
    return os.environ.get("PYTEST_CURRENT_TEST", "").rpartition(" ")[0] or None


def _replay_argument(story: str) -> str:
    return f'add the argument replay="{story}"'


def call_plain(function: Callable[..., object], **arguments: object) -> object:
    """A coroutine that nobody awaits would pass without having run."""
    result = function(**arguments)
    if inspect.iscoroutine(result):
        result.close()
        raise TidemarkError("A search awaits no coroutine. Give it `lambda: asyncio.run(function())`.")
    return result


def run_check(check: Callable[..., object], /, **arguments: object) -> None:
    if call_plain(check, **arguments) is False:
        raise AssertionError("The check returned False.")


@contextmanager
def _interrupting(seconds: float, overdue: Callable[[], bool]) -> Iterator[None]:
    """Raises Overdue if the block takes longer than `seconds`, and `overdue` then agrees.

    Only the main thread takes signals, so elsewhere the block runs to its end first. SIGURG leaves SIGALRM to
    pytest-timeout, and does no harm if it comes late.
    """
    ended, expired, thread = threading.Event(), threading.Event(), threading.get_ident()
    signals = hasattr(signal, "pthread_kill") and threading.current_thread() is threading.main_thread()

    def watch() -> None:
        with suppress(TidemarkError):  # the loop meets the same error
            if not ended.wait(seconds) and overdue():
                expired.set()
        while signals and expired.is_set() and not ended.is_set():
            signal.pthread_kill(thread, signal.SIGURG)
            ended.wait(INTERRUPT_EVERY)

    def interrupt(*_: object) -> None:
        if expired.is_set() and not ended.is_set():
            raise Overdue("The run was here when its time was over.")

    former = signal.signal(signal.SIGURG, interrupt) if signals else None
    threading.Thread(target=watch, name="tidemark", daemon=True).start()
    try:
        yield
    finally:
        ended.set()
        if signals:
            signal.signal(signal.SIGURG, former or signal.SIG_DFL)
    if expired.is_set():
        raise Overdue("The run has ended too late.")


class Run:
    """One run of a search. Its first error decides how it has ended."""

    def __init__(self, cluster: Cluster, answer: Json) -> None:
        self._cluster, self._healed = cluster, False
        self.number, self.story, self.timeout_ms = answer["run"], answer["story"], answer["timeout_ms"]
        self.end = "passed"
        self.error: BaseException | None = None

    def _overdue(self) -> bool:
        """Only the cluster knows how long the SDK has retried a dead Region, which does not count."""
        return self._healed or self._cluster._send(
            "GET", f"{ROUTE}/wait?run={self.number}", wait=WAIT_MAX)["event"] == "timeout"

    def attempt(self, part: Callable[[], object], failure: str = "failed") -> bool:
        """Calls the test, the check or a fixture. Tells whether the run has passed so far."""
        try:
            with _interrupting(self.timeout_ms / 1000, self._overdue):
                call_plain(part)
        except BaseException as error:
            if is_exit(error):
                raise
            if self.error is None or isinstance(error, Overdue):
                self.end, self.error = "timed_out" if isinstance(error, Overdue) else failure, _from_users_frame(error)
        return self.error is None

    def heal(self) -> None:
        """Ends the faults, and waits until the Regions have converged."""
        self._cluster._send("POST", f"{ROUTE}/heal", wait=self.timeout_ms / 1000)
        self._healed = True


class Search:
    def __init__(self, cluster: Cluster, *, faults: Iterable[str] | None = None, depth: int | None = None,
                 runs: int | None = None, time_ms: int | None = None, replay: str | None = None,
                 out: StrPath | None = None, accept: StrPath | None = None, strict: bool | None = None,
                 lag_ms: int | None = None, test: str | None = None) -> None:
        self._cluster, self._out = cluster, None if out is None else Path(out).absolute()
        self._body = given(faults=None if faults is None else list_of(faults), depth=depth, runs=runs, time_ms=time_ms,
                           replay=replay, accept=None if accept is None else _read_accepted(accept), strict=strict,
                           lag_ms=lag_ms, test=test or _present_test())
        self._ending: str | None = None  # why the search ends before the planner does
        self._skipped_run: int | None = None
        self.cause: BaseException | None = None  # the error that tells most about the verdict

    def run(self, play: Callable[[Run], None]) -> Json:
        """Gives the answer of the report's route, for `conclude`."""
        cluster = self._cluster
        cluster._searching = True
        try:
            cluster.request("POST", ROUTE, self._body)
            self._loop(play)
            answer: Json = cluster.request("GET", f"{ROUTE}?format=all")
        except BaseException:
            with suppress(TidemarkError):
                self._end()
            raise
        self._end()
        return answer

    def _end(self) -> None:
        """After a KeyboardInterrupt the cluster may still be busy with the loop's last request."""
        self._cluster._searching = False
        for polls_left in reversed(range(BUSY_POLLS_MAX)):
            try:
                self._cluster.request("DELETE", ROUTE)
                break
            except TidemarkError as error:
                if error.status != 409 or not polls_left:
                    raise
            time.sleep(BUSY_POLL)
        self._cluster._after_reset()

    def _loop(self, play: Callable[[Run], None]) -> None:
        findings = highest = 0
        while self._ending is None and not (answer := self._cluster.request("POST", f"{ROUTE}/next"))["done"]:
            self._cluster._after_reset()
            run = Run(self._cluster, answer)
            play(run)
            if run.error and _is_skip(run.error):
                self._ending = (f'Run {run.number} (story "{run.story}") was skipped, so the search is incomplete. '
                                "Decide on a skip before the search, or within without_faults().")
                self._skipped_run = run.number
                self.cause = self.cause if findings else run.error
                return
            message = _message_of(run.error) if run.error and run.end != "timed_out" else ""
            progress = self._cluster.request("POST", f"{ROUTE}/result", {"end": run.end, "message": message})
            rank = 3 if not run.story or run.end == "timed_out" else 2 if progress["findings"] > findings else 1
            if run.error and rank > highest:
                self.cause, highest = run.error, rank
            findings = progress["findings"]
            if run.end == "timed_out":
                self._ending = (f"Run {run.number} did not end within {run.timeout_ms} ms. "
                                "Its later calls would disturb other runs, so the search has ended.")
                self._ending += f" To run it alone, {_replay_argument(run.story)}." if run.story else ""

    def conclude(self, answer: Json) -> Json:
        """Gives the report if the search has passed, and raises otherwise."""
        __tracebackhide__ = True
        report: Json = answer["report"]
        text = answer["text"] if self._ending is None else f"{self._ending}\n\n{answer['text']}"
        for entry in *report["findings"], *report["unsteady"], *report["hazards"]:
            text = text.replace(f" story: {entry['story']}\n", f" again: {_replay_argument(entry['story'])}\n")
        if self._out:
            self._out.mkdir(parents=True, exist_ok=True)
            files = {"report.html": answer["html"], "junit.xml": answer["junit"], "explore.json": json.dumps(report)}
            for name, content in files.items():
                (self._out / name).write_text(content, encoding="utf-8")
            text += f"report: {self._out / 'report.html'}"
        first_failed = report["runs"] == 1 and report["replay"] is None and not isinstance(self.cause, Overdue)
        if self.cause and (self._skipped_run == 1 if self._skipped_run else first_failed):
            raise self.cause
        if answer["exit_code"] != 0 or self._skipped_run:
            raise TidemarkError(text.rstrip(), answer=report) from self.cause
        if answer["warn"]:
            warnings.warn(text.rstrip(), TidemarkWarning, stacklevel=3)
        return report
