# SPDX-License-Identifier: Apache-2.0
"""When the users of a service move after a kill, with the default health checks and time to live."""

import time

from load import Verdict, show
from lib.cluster import EUROPE, USA
from lib.stacks import Stacks

KILLS = 8  # at moments that are spread over the interval of the checks


def moves() -> list[Verdict]:
    firsts, lasts = [], []
    with Stacks("--health", "/get/health") as cluster:
        for kill in range(KILLS):
            cluster.ask("POST", "/v1/reset")
            time.sleep((kill + 0.5) / KILLS)
            killed, visits = time.monotonic(), []
            cluster.act(USA, "kill")
            while (after := time.monotonic() - killed) < 6:
                visits.append((after, cluster.visit() == EUROPE))
                time.sleep(0.002)
            firsts.append(min(after for after, moved in visits if moved))
            lasts.append(max(after for after, moved in visits if not moved))
    return show([Verdict("first user, earliest, s", min(firsts), 2),
                 Verdict("first user, latest, s", max(firsts), -3.2),
                 Verdict("last user, latest, s", max(lasts), -5.2)])
