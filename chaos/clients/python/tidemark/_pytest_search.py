# SPDX-License-Identifier: Apache-2.0
"""A search over a test of pytest. Each run has pytest's three phases, whose reports are not logged. Afterwards pytest
runs the test once more in the usual way, without function fixtures and with the search's verdict for a body. So
marks, plugins and pytest-xdist see one ordinary test."""

import hashlib
import inspect
import re
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import Any, Callable, Iterator

import pytest
from _pytest.runner import CallInfo, runtestprotocol

from ._cluster import Cluster
from ._error import TidemarkError
from ._search import ROUTE, Run, Search, is_exit, run_check

MARKER = "tidemark_explore"
OPTIONS = "faults", "check", "depth", "runs", "time_ms", "replay", "out", "accept", "strict", "lag_ms"
FOLDER_NAME_MAX = 100


def options_of(item: pytest.Item) -> dict[str, Any]:
    marker = item.get_closest_marker(MARKER)
    assert marker
    if marker.args or not set(marker.kwargs) <= set(OPTIONS):
        pytest.fail(f"{MARKER} takes only these keyword arguments: {', '.join(OPTIONS)}.", pytrace=False)
    if not callable(marker.kwargs.get("check") or print):
        pytest.fail(f"{MARKER}: the check is not a function.", pytrace=False)
    return dict(marker.kwargs)


def call_check(item: Any, check: Callable[..., object]) -> None:
    """The check names fixtures as a test does."""
    names = [name for name, each in inspect.signature(check).parameters.items()
             if each.default is each.empty and each.kind not in (each.VAR_POSITIONAL, each.VAR_KEYWORD)]
    run_check(check, **{name: item._request.getfixturevalue(name) for name in names})


def _folder_of(item: pytest.Item) -> str:
    """The digest keeps apart the tests whose names differ only in what is left out."""
    name = re.sub(r"[^\w.]+", "-", item.name, flags=re.ASCII).strip("-")[:FOLDER_NAME_MAX]
    return f"{name}-{hashlib.sha256(item.nodeid.encode(errors='replace')).hexdigest()[:8]}"


def _phase(item: Any, when: Any, **arguments: object) -> None:
    """Fixtures, such as tmp_path, expect the hook that makes the report. That hook also fetches unittest's errors."""
    __tracebackhide__ = True
    if when == "setup":
        item._initrequest()
    call = CallInfo.from_call(partial(getattr(item.ihook, f"pytest_runtest_{when}"), item=item, **arguments), when,
                              reraise=(KeyboardInterrupt, pytest.exit.Exception))
    item.ihook.pytest_runtest_makereport(item=item, call=call)
    if call.excinfo:
        raise call.excinfo.value


def _tear_down(item: pytest.Item) -> None:
    """pytest keeps what the next item needs too. With the parent in that place, only function fixtures end."""
    _phase(item, "teardown", nextitem=item.parent)


@contextmanager
def _without_function_fixtures(item: Any) -> Iterator[None]:
    names, definitions = item.fixturenames, item._fixtureinfo.name2fixturedefs
    item.fixturenames = [name for name in names if definitions.get(name) and definitions[name][-1].scope != "function"]
    item.fixturenames.append("tidemark_cluster")
    try:
        yield
    finally:
        item.fixturenames = names


def _prepare(item: Any) -> Cluster:
    """Sets up the wider fixtures, so that their data is part of each run's start."""
    try:
        with _without_function_fixtures(item):
            _phase(item, "setup")
        cluster: Cluster = item.funcargs["tidemark_cluster"]
    finally:
        _tear_down(item)
    if "tidemark" in item.fixturenames:
        cluster.reset()
    return cluster


def _search(item: Any) -> Callable[[], None]:
    """Gives the function that tells the verdict."""
    options = options_of(item)
    check = options.pop("check", None)
    if options.get("out") is not None:
        options["out"] = Path(options["out"], _folder_of(item))
    if options.get("accept") is not None:
        options["accept"] = Path(item.config.rootpath, options["accept"])
    cluster = _prepare(item)
    search, properties = Search(cluster, test=item.nodeid, **options), list(item.user_properties)
    last: Run | None = None
    output: list[object] | None = None  # of the run whose error is shown

    def keep_output() -> None:
        nonlocal output
        if last and last.error and last.error is search.cause:
            output = list(item._report_sections)

    def play(run: Run) -> None:
        nonlocal last
        keep_output()
        last, item._report_sections[:], item.user_properties[:] = run, [], properties
        try:
            with cluster.without_faults():
                run.attempt(partial(_phase, item, "setup"))
            if run.error is None:
                run.attempt(partial(_phase, item, "call"))
            run.heal()  # also for the teardown, which a dead Region would fail
            if run.error is None and check:
                run.attempt(partial(call_check, item, check), "check_failed")
        except BaseException:  # an interrupt does not wait for healing, but a wide story would strike the teardown
            with suppress(TidemarkError):
                cluster.request("POST", f"{ROUTE}/pause")
            raise
        finally:
            run.attempt(partial(_tear_down, item))

    answer = search.run(play)
    keep_output()
    if output is not None:
        item._report_sections[:] = output

    def verdict() -> None:
        search.conclude(answer)
    return verdict


def _raise(error: BaseException) -> None:
    __tracebackhide__ = True
    raise error


def run_protocol(item: Any, nextitem: pytest.Item | None) -> None:
    item.ihook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
    try:
        item.runtest = _search(item)
    except BaseException as error:
        if is_exit(error):
            raise
        item.runtest = partial(_raise, error)
    item._initrequest()
    try:
        with _without_function_fixtures(item):
            runtestprotocol(item, nextitem=nextitem)
    finally:
        del item.runtest
    item.ihook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)
