# SPDX-License-Identifier: Apache-2.0
"""The engine that the Regions of cluster.py keep their rows in: LevelDB, or with TIDEMARK_ENGINE=postgresql a server
that the test program starts. A cluster's store name comes from its directory, so a second cluster on the same
directory finds the same rows. TIDEMARK_ENGINE=copies gives each Region three copies."""

import functools
import hashlib
import os
import sys
import threading
import unittest

ENGINE = os.environ.get("TIDEMARK_ENGINE", "leveldb")
if ENGINE not in ("leveldb", "postgresql", "copies"):
    sys.exit(f"TIDEMARK_ENGINE is {ENGINE}: expected leveldb, postgresql or copies")
POSTGRESQL = ENGINE == "postgresql"
COPIES = ENGINE == "copies"
lock = threading.Lock()


def leveldb_only(reason):
    """A decorator for cases that look at the files of a single LevelDB store."""
    return unittest.skipIf(POSTGRESQL or COPIES, reason)


@functools.cache
def _started():
    from lib import postgresql  # it imports cluster.py, which imports this file
    return postgresql.Servers(settings={"max_connections": 300, "shared_buffers": "64MB"}).start()


def server():
    """It runs from the first call until the test program ends."""
    with lock:
        return _started()


def store_name(data):
    return "t" + hashlib.sha256(os.fsencode(data)).hexdigest()[:16]


def schema(data, region):
    return f"{store_name(data)}_{region.replace('-', '_')}"


def store_options(data):
    return ["--store", server().url(), "--store-name", store_name(data)]


def options(data, own):
    """A cluster's own options, with those of the engine."""
    if COPIES:  # many tests read their own writes without ConsistentRead
        limits = own[own.index("--limits") + 1] + "," if "--limits" in own else ""
        return [*own, "--copies", "3", "--limits", limits + "copy-lag-ms-max=0"]
    return [*store_options(data), *own] if POSTGRESQL and "--store" not in own else own
