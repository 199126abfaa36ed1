# SPDX-License-Identifier: Apache-2.0
"""The engine that the Regions of cluster.py keep their rows in: LevelDB, or with TIDEMARK_ENGINE=postgresql a server
that the test program starts. A cluster's store name comes from its directory, so a second cluster on the same
directory finds the same rows."""

import functools
import hashlib
import os
import sys
import threading
import unittest

ENGINE = os.environ.get("TIDEMARK_ENGINE", "leveldb")
if ENGINE not in ("leveldb", "postgresql"):
    sys.exit(f"TIDEMARK_ENGINE is {ENGINE}: expected leveldb or postgresql")
POSTGRESQL = ENGINE == "postgresql"
lock = threading.Lock()


def leveldb_only(reason):
    """A decorator for cases that look at LevelDB's files."""
    return unittest.skipIf(POSTGRESQL, reason)


@functools.cache
def _started():
    import postgresql  # it imports cluster.py, which imports this file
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
