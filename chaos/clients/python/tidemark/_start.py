# SPDX-License-Identifier: Apache-2.0
"""The two ways to a Cluster: start one, or attach to one that runs."""

import os
import time
import warnings
from typing import Any, Iterable, Literal, Mapping, TypedDict
from urllib.parse import urlencode

from ._cluster import Cluster
from ._credentials import choose_credentials
from ._error import TidemarkError, TidemarkWarning
from ._http import given, send, url_of
from ._programs import StrPath, find_program
from ._search import under_command
from ._up import Paths, Up, entries_of, list_of, pairs_of, paths_of, table_arguments

TIMEOUT = 60.0
ATTACH_POLL = 0.05


class Homes(TypedDict, total=False):
    """The arguments of `Cluster.set_homes` for one table."""

    rules: Iterable[str]
    map: Mapping[str, StrPath]
    mode: Literal["observe", "reject", "forward"]
    settle_ms: int


def start(*, regions: Iterable[str] = (), witnesses: Iterable[str] = (), only_regions: bool = False,
          tables: Paths = (), items: Mapping[str, Paths] | None = None, parameters: Mapping[str, str] | None = None,
          config: StrPath | None = None, data: StrPath | None = None, s3: StrPath | None = None,
          auth: StrPath | None = None, store: str | Mapping[str, str] | None = None, store_name: str | None = None,
          limits: Mapping[str, int] | None = None, durability: Literal["fsync", "os"] | None = None,
          clock: Literal["hybrid", "wall"] | None = None, seed: int | None = None,
          copies: Literal[1, 3] | None = None, account: Iterable[str] = (), homes: Mapping[str, Homes] | None = None,
          capacity: Literal["off", "declared", "ranges"] | None = None, transitions: str | None = None,
          log_level: Literal["debug", "info", "warn", "error"] | None = None, args: Iterable[str] = (),
          tls: bool | StrPath = False, peer_tls: bool = False, restart_crashed: bool = False, realistic: bool = False,
          allow_reset: bool = False, pass_credentials: bool = False, programs: StrPath | None = None,
          timeout: float = TIMEOUT) -> Cluster:
    """Starts a cluster on free ports. It ends with `stop()`, with its `with` block, or with this process.

    The options are those of `tidemark up --for-tests`, and `args` are further arguments. `programs` is the directory
    of the programs. `timeout` is the deadline of the start and of each request, in seconds.
    `homes` has the home rules of each table, which `reset()` keeps.
    Made-up keys replace the AWS credentials in `os.environ`, unless `pass_credentials` is true.
    Under `tidemark explore` it resets that command's cluster instead, and loads the tables there.
    """
    regions, tables = list_of(regions), paths_of("tables", tables)
    sets = {table: dict(entries_of("homes", each)) for table, each in entries_of("homes", homes)}
    values = {
        "regions": ",".join(regions),
        "witness": ",".join(list_of(witnesses)),
        "limits": ",".join(pairs_of("limits", limits)),
        "config": config and os.fspath(config),
        "auth": auth and os.fspath(auth),
        "data": data and os.fspath(data),
        "s3": s3 and os.fspath(s3),
        "account": ",".join(list_of(account)),
        "store-name": store_name,
        "copies": copies,
        "durability": durability,
        "clock": clock,
        "capacity": capacity,
        "seed": seed,
        "transitions": transitions,
        "log-level": log_level,
        "tls": "auto" if tls is True else os.fspath(tls) if tls else None,
    }
    options = [f"--{name}={value}" for name, value in values.items() if value not in (None, "")]
    options += [f"--tables={file}" for file in tables] + table_arguments(items, parameters)
    options += [f"--store={each}" for each in _stores_of(store)]
    options += ["--only-regions"] if only_regions else []
    options += ["--restart-crashed"] if restart_crashed else []
    options += ["--peer-tls"] if peer_tls else []
    options += ["--realistic"] if realistic else []
    options += ["--allow-reset"] if allow_reset else []
    options += ["--pass-credentials"] if pass_credentials else []
    options += list_of(args)
    passed = choose_credentials(pass_credentials)
    if under_command():
        cluster = _borrow(regions, options, passed, programs, timeout)
        if tables:
            with cluster.without_faults():
                cluster.load_tables(tables, items=items, parameters=parameters)
    else:
        up = Up(find_program(programs), options)
        found = up.ready(timeout)
        try:
            environment = _environment(url_of(found["control"]), timeout, passed, endpoint=found["endpoint"])
        except BaseException:
            up.stop()
            raise
        cluster = Cluster(environment, up=up, programs=programs, timeout=timeout)
    try:
        for table, arguments in sets.items():
            cluster.set_homes(table, **arguments)
        if sets:
            cluster.request("POST", "/v1/baseline")
    except BaseException:
        cluster.stop()
        raise
    return cluster


def _borrow(regions: list[str], options: list[str], passed: bool, programs: StrPath | None, timeout: float) -> Cluster:
    """Makes the cluster of `tidemark explore` stand in for a new one. An earlier start() may have left data."""
    names = {option.partition("=")[0] for option in options if option.startswith("--")}
    if ignored := ", ".join(sorted(names - {"--regions", "--tables", "--items", "--parameters"})):
        warnings.warn(f"start() ignores these options, so give them to `tidemark explore`: {ignored}.",
                      TidemarkWarning, stacklevel=3)
    environment = _environment(_find(None, timeout), timeout, passed, regions=",".join(regions) or None)
    cluster = Cluster(environment, up=None, programs=programs, timeout=timeout)
    cluster.reset()
    return cluster


def _stores_of(store: str | Mapping[str, str] | None) -> list[str]:
    """The error quotes no value, because a URL may hold a password."""
    if isinstance(store, str):
        return [store]
    if store is not None and not isinstance(store, Mapping):
        raise TidemarkError("store: expected a URL as a string, or one for each Region: {'us-east-1': URL}.")
    return [f"{region}={url}" for region, url in (store or {}).items()]


def attach(control: str | None = None, *, endpoint: str | None = None, pass_credentials: bool = False,
           programs: StrPath | None = None, timeout: float = TIMEOUT) -> Cluster:
    """Uses a cluster that runs already, and waits until it is ready.

    `control` is its control API: by default TIDEMARK_CONTROL, else 127.0.0.1:8474. `endpoint` is the front door, if
    its port is published under another number or host. `pass_credentials` is as for `start`.
    """
    passed = choose_credentials(pass_credentials)
    environment = _environment(_find(control, timeout), timeout, passed, endpoint=endpoint and url_of(endpoint))
    return Cluster(environment, up=None, programs=programs, timeout=timeout)


def _environment(control: str, timeout: float, passed: bool, **query: str | None) -> Any:
    """Asks for the settings of SDKs. They are for plain HTTP if the CA's file is out of reach, as in a container."""
    query["pass_credentials"] = "true" if passed else None
    path = f"/v1/environment?{urlencode(given(control=control, **query))}"
    found = send(control, "GET", path, timeout=timeout)
    if found["ca_file"] and not os.path.exists(found["ca_file"]):
        return send(control, "GET", f"{path}&tls=false", timeout=timeout)
    return found


def _find(control: str | None, timeout: float) -> str:
    """Gives the URL of the control API once that is ready. A container's port may first refuse, and then answer 503."""
    control = url_of(control or os.environ.get("TIDEMARK_CONTROL") or "127.0.0.1:8474")
    deadline = time.monotonic() + timeout
    while True:
        try:
            send(control, "GET", "/v1/health", timeout=max(deadline - time.monotonic(), ATTACH_POLL))
            return control
        except TidemarkError as error:
            if error.status not in (None, 503) or time.monotonic() >= deadline:
                raise
        time.sleep(ATTACH_POLL)
