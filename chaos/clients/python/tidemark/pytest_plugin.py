# SPDX-License-Identifier: Apache-2.0
"""The fixtures of pytest, which loads this module by the package's entry point.

A session has one cluster, which starts when the first test asks for it. Each worker of pytest-xdist is a session, and
so has a cluster of its own. With `tidemark_early_endpoint` the cluster starts before pytest imports the user's files.
A project that has settings for the plugin gets made-up AWS keys by then.
"""

import os
import threading
from contextlib import ExitStack, contextmanager, nullcontext
from types import ModuleType
from typing import Any, Iterator

import pytest

from . import Cluster, TidemarkError, attach, start
from ._credentials import choose_credentials
from ._pytest_search import MARKER, OPTIONS, call_check, options_of, run_protocol
from ._search import under_command

RUNNER_POLL = 0.1
SETTINGS = "config", "regions", "tables", "items", "parameters", "args", "control", "early_endpoint"
EARLY = pytest.StashKey[Cluster]()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("tidemark_config", "the file of `tidemark up --config`")
    parser.addini("tidemark_regions", "Regions that start at once", type="args")
    parser.addini("tidemark_tables", "files of the tables that each test starts with", type="paths")
    parser.addini("tidemark_items", "TABLE=FILE: the items that each test starts with", type="args")
    parser.addini("tidemark_parameters", "NAME=VALUE: the parameters of CloudFormation templates", type="args")
    parser.addini("tidemark_args", "further arguments of `tidemark up`", type="args")
    parser.addini("tidemark_control", "control API of a running cluster, to use in place of a new one")
    parser.addini("tidemark_early_endpoint", "start the cluster and set its variables before tests are collected",
                  type="bool", default=False)
    parser.addini("tidemark_pass_credentials", "keep your own AWS credentials, in place of made-up keys",
                  type="bool", default=False)


def _pairs(config: pytest.Config, setting: str, form: str) -> Iterator[tuple[str, str]]:
    for entry in config.getini(setting):
        name, equals, value = entry.partition("=")
        if not (name and equals):
            pytest.fail(f"{setting} has '{entry}': expected {form}.", pytrace=False)
        yield name, value


def _options_of(pytestconfig: pytest.Config) -> dict[str, Any]:
    options: dict[str, Any] = {"pass_credentials": True} if pytestconfig.getini("tidemark_pass_credentials") else {}
    if control := pytestconfig.getini("tidemark_control"):
        return {"control": control, **options}
    options.update({name: pytestconfig.getini(f"tidemark_{name}") for name in ("regions", "tables", "args")})
    folder = pytestconfig.inipath.parent if pytestconfig.inipath else pytestconfig.invocation_params.dir
    if config := pytestconfig.getini("tidemark_config"):
        options["config"] = folder / config
    for name, value in _pairs(pytestconfig, "tidemark_parameters", "NAME=VALUE"):
        options.setdefault("parameters", {})[name] = value
    for table, file in _pairs(pytestconfig, "tidemark_items", "TABLE=FILE"):
        if not file:
            pytest.fail(f"tidemark_items names no file for the table {table}.", pytrace=False)
        options.setdefault("items", {}).setdefault(table, []).append(folder / file)
    return options


@pytest.fixture(scope="session")
def tidemark_options(pytestconfig: pytest.Config) -> dict[str, Any]:
    """The arguments of tidemark.start(), or with `control` those of tidemark.attach(). Override it in conftest.py."""
    return _options_of(pytestconfig)


@contextmanager
def _stopping_with_runner(cluster: Cluster) -> Iterator[None]:
    """A worker of pytest-xdist outlives a runner that was killed, by a quarter of a minute."""
    runner, done = os.getppid(), threading.Event()

    def watch() -> None:
        while not done.wait(RUNNER_POLL):
            if os.getppid() != runner:
                cluster.stop()
                return

    thread = threading.Thread(target=watch, name="tidemark", daemon=True)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()


@contextmanager
def _running(options: dict[str, Any], in_worker: bool) -> Iterator[Cluster]:
    if "control" in options and under_command():
        options = {}  # the command's cluster takes the place of any other
    with attach(**options) if "control" in options else start(**options) as cluster:
        with _stopping_with_runner(cluster) if in_worker else nullcontext():
            yield cluster


def _choose_credentials(config: pytest.Config) -> None:
    """Hides the user's credentials if the project has settings. The plugin also loads where it is only installed."""
    if any(config.getini(f"tidemark_{name}") for name in SETTINGS):
        choose_credentials(config.getini("tidemark_pass_credentials"))


class _OptionsInConftest:
    """Hides the user's credentials once a conftest.py has overridden `tidemark_options`, which is a setting too."""

    def pytest_plugin_registered(self, plugin: object) -> None:
        if isinstance(plugin, ModuleType) and vars(plugin).get("tidemark_options") not in (None, tidemark_options):
            choose_credentials(False)


@pytest.hookimpl(tryfirst=True)
def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    """--collect-only and the controller of pytest-xdist import the user's files too, so they also get a cluster."""
    _choose_credentials(early_config)
    if not early_config.getini("tidemark_early_endpoint"):
        return
    stack = ExitStack()
    early_config.add_cleanup(stack.close)
    try:
        cluster = stack.enter_context(_running(_options_of(early_config), "PYTEST_XDIST_WORKER" in os.environ))
    except (TidemarkError, pytest.fail.Exception) as error:
        raise pytest.UsageError(f"tidemark_early_endpoint: {error}") from error
    early_config.stash[EARLY] = cluster
    _set_variables(cluster, stack.enter_context(pytest.MonkeyPatch.context()))


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", f"{MARKER}({', '.join(OPTIONS)}): run the test again with a fault at each of "
                                       "its calls to DynamoDB")
    _choose_credentials(config)  # for a plugin that a conftest.py has loaded
    if not config.getini("tidemark_pass_credentials"):
        config.pluginmanager.register(_OptionsInConftest())
    if under_command():
        if (getattr(config.option, "numprocesses", None) or 0) not in (0, 1):
            raise pytest.UsageError("Under `tidemark explore`, workers would share one cluster. Leave out -n.")
        config.pluginmanager.register(_UnderCommand(attach()))
    if config.getini("tidemark_early_endpoint") and EARLY not in config.stash:
        raise pytest.UsageError("tidemark_early_endpoint: a conftest.py has loaded the plugin, which is too late. "
                                "Add `-p tidemark.pytest_plugin` to addopts.")


class _UnderCommand:
    """The hooks for a session that is one run of `tidemark explore`. Only the tests' own calls are struck."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster

    def _pause(self) -> Iterator[None]:
        with self._cluster.without_faults():
            yield

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_setup(self) -> Iterator[None]:
        yield from self._pause()

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_teardown(self) -> Iterator[None]:
        yield from self._pause()

    @pytest.hookimpl(trylast=True)
    def pytest_runtest_call(self, item: pytest.Item) -> None:
        """pytest's own hook has run the test by now, and would have raised its error."""
        if item.get_closest_marker(MARKER) and (check := options_of(item).get("check")):
            with self._cluster.without_faults():
                call_check(item, check)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_protocol(item: pytest.Item, nextitem: pytest.Item | None) -> bool | None:
    marked = isinstance(item, pytest.Function) and item.get_closest_marker(MARKER)
    if not marked or under_command() or item.config.getoption("setuponly", False):
        return None
    run_protocol(item, nextitem)
    return True


def _set_variables(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in cluster.env.items():
        monkeypatch.setenv(name, value)


@pytest.fixture(scope="session")
def tidemark_cluster(tidemark_options: dict[str, Any], pytestconfig: pytest.Config) -> Iterator[Cluster]:
    """The session's cluster, as earlier tests have left it."""
    workers = getattr(pytestconfig, "workerinput", {}).get("workercount", 0)
    if "control" in tidemark_options and workers > 1:
        pytest.fail("The workers of pytest-xdist cannot share one cluster: each would reset it under the others. "
                    "Leave out tidemark_control or -n.", pytrace=False)
    early = pytestconfig.stash.get(EARLY, None)
    if early and tidemark_options != _options_of(pytestconfig):
        pytest.fail("With tidemark_early_endpoint the cluster starts before an override of tidemark_options is read. "
                    "Use settings such as tidemark_args.", pytrace=False)
    options = {"pass_credentials": pytestconfig.getini("tidemark_pass_credentials"), **tidemark_options}
    with nullcontext(early) if early else _running(options, workers > 0) as cluster:
        yield cluster


@pytest.fixture
def tidemark(tidemark_cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> Cluster:
    """The session's cluster after a reset. Its `env` is in os.environ during the test."""
    if not tidemark_cluster._searching:  # each run of a search begins with a reset
        tidemark_cluster.reset()
    _set_variables(tidemark_cluster, monkeypatch)
    return tidemark_cluster
