# SPDX-License-Identifier: Apache-2.0
"""What the tests of home rules share."""

import os
import time

SEED = int(os.environ.get("TIDEMARK_SEED", "1"))


def counts(told):
    return {name: told[name] for name in ("home", "stray", "failover_writes", "settling", "no_rule") if told[name]}


def now_ms():
    return time.time_ns() // 10**6
