# SPDX-License-Identifier: Apache-2.0
"""Loses a program's writes, to see which units and traces the lost writes name."""

import os
import subprocess
import sys

from lib.cluster import DEADLINE, ROOT, USA

sys.path.insert(0, os.path.join(ROOT, "chaos", "clients", "python"))
import tidemark  # noqa: E402


def named(rows):
    return [(row["key"]["pk"]["S"], row.get("unit"), row.get("trace")) for row in rows]


def lose_writes_of(cluster, *command, **options):
    """Runs a program that writes to `orders` in the USA. Gives its output, and the writes that a wipe then loses."""
    helper = tidemark.attach(cluster.control)
    helper.reset()
    cluster.make_global("orders")
    helper.isolate(USA)
    printed = subprocess.run([*command, cluster.endpoint(), USA], stdout=subprocess.PIPE, text=True, check=True,
                             timeout=DEADLINE, **options).stdout
    helper.wipe(USA)
    lost = sorted(named(helper.lost()))
    helper.reset()
    return printed, lost
