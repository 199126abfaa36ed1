# SPDX-License-Identifier: Apache-2.0
"""Calls the user's functions on a fixed schedule, and records each call as an operation. A call starts whether or not
earlier ones have ended, because real users keep arriving during an outage. Each call has a daemon thread, so one that
hangs delays neither the schedule nor the exit."""

import inspect
import itertools
import math
import queue
import signal
import threading
import time
from typing import Callable, Mapping

from ._error import TidemarkError
from ._operations import name_of, record_end, record_start

OPEN_CALLS_MAX = 2000
WAIT_MAX = 1.0  # seconds; a signal that reaches another thread does not end a wait

Function = Callable[[str], object]


class _Load:
    def __init__(self) -> None:
        self._slots = threading.Semaphore(OPEN_CALLS_MAX)
        self._stopped = False
        # A signal handler may call SimpleQueue.put, whereas Event.set could deadlock there.
        self._stops: queue.SimpleQueue[TidemarkError | None] = queue.SimpleQueue()

    def stop(self, error: TidemarkError | None = None) -> None:
        self._stopped = True
        self._stops.put(error)

    def run(self, functions: Mapping[str, Function], rate: float) -> None:
        began = time.time()
        for count, (name, function) in enumerate(itertools.cycle(functions.items())):
            due = began + count / rate
            if not self._wait_until(due):
                return
            id = record_start(name, due)
            if self._slots.acquire(blocking=False):
                threading.Thread(target=self._call, args=(name, function, id), daemon=True).start()
            else:
                record_end(id, "TooManyOpenCalls")

    def _wait_until(self, due: float) -> bool:
        """Waits until that time. Returns False after a signal, and raises the error that has stopped the load."""
        while True:
            try:
                error = self._stops.get(timeout=min(max(due - time.time(), 0), WAIT_MAX))
            except queue.Empty:
                if time.time() >= due:
                    return True
                continue
            if error:
                raise error
            return False

    def _call(self, name: str, function: Function, id: str) -> None:
        try:
            error = _error_of_call(name, function, id)
            # Leave the call unfinished after a stop: the program's own shutdown may have made it fail.
            if not self._stopped:
                record_end(id, error)
        except TidemarkError as fatal:
            self.stop(fatal)
        finally:
            self._slots.release()


def _error_of_call(name: str, function: Function, id: str) -> str | None:
    """Calls the function, and returns the name of its error, or None. Refuses a result whose work has yet to run."""
    try:
        result = function(id)
    except Exception as error:
        return name_of(error)
    if inspect.iscoroutine(result):
        result.close()
    if inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise TidemarkError(f"The function for {name!r} returned a {type(result).__name__}, which load() does not run. "
                            "Finish the work within the function, for example with asyncio.run().")
    return None


def load(functions: Mapping[str, Function], rate: float) -> None:
    """Calls the functions in turn, `rate` calls a second in all, and returns at SIGTERM or SIGINT.

    Each call gets its operation's id and its own thread. An exception fails that operation, and the load goes on.
    While 2,000 calls are open, a further one fails with TooManyOpenCalls. Calls that are open at the signal stay
    unfinished. Call this from the main thread. It refuses `async def` functions."""
    if not isinstance(functions, Mapping) or not functions or not all(map(callable, functions.values())):
        raise TidemarkError("load() needs a dict of names and functions, with at least one function.")
    if isinstance(rate, bool) or not isinstance(rate, (int, float)) or not 0 < rate < math.inf:
        raise TidemarkError(f"The rate must be a finite number above 0, not {rate!r}.")
    running = _Load()
    handlers = {number: signal.signal(number, lambda *_: running.stop()) for number in (signal.SIGTERM, signal.SIGINT)}
    try:
        running.run(functions, rate)
    finally:
        running.stop()
        for number, handler in handlers.items():
            signal.signal(number, handler)
