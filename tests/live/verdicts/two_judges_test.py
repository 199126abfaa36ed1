#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Two opinions on one run. A built-in workload goes through the front door (opinion_main.c) and is judged by the
unique values that it writes. The run judges the same requests by their versions. Both must name the same lost writes
for the same reasons, and agree on linearizability."""

import collections
import itertools
import random

from lib.cluster import REGIONS
from lib.loss_rounds import ROUND_S, draw_round
from lib.opinions import key_number, opinion_by_values
from lib.runs import PASS
from lib.scripted_run import DISK, OVERWRITTEN, expect, play_seeds, wipe

# Mode, workload, share of deletions. The seeds take them in turn.
KINDS = (("eventual", "lww-conflict", 0), ("strong", "swap-register", 0.1), ("eventual", "swap-register", 0.1),
         ("eventual", "cas-register", 0), ("strong", "cas-register", 0), ("eventual", "lww-conflict", 0.1),
         ("eventual", "swap-register", 0), ("strong", "swap-register", 0))


def credit_deletions(run, values):
    """A deletion in a survivor's ledger had left its Region, and so had the writes before it. The checker of values
    misses this, as the row has no value to name the deletion. Corrects the reasons, and gives their number."""
    (death,), count = values["deaths"], 0
    arrived = {row["version"] for row in values["rows"] if not row["loser"] and row["region"] != death["region"]}
    for line, write in itertools.product((line for line in run.lost if line["version"] in arrived), values["writes"]):
        same = (key_number(line["key"]), line["region"]) == (write["key"], run.regions[write["region"]])
        if same and write["why"] == DISK and write["from_ns"] < run.began_ns + line["at_ns"] < death["at_ns"]:
            write["why"], count = OVERWRITTEN, count + 1
    return count


def has_nameless_absence(writes):
    """An absent item has no value that names its deletion, so values may miss a loss of such an item."""
    deletions = [write for write in writes if write["operation"] == "delete"]
    return len(deletions) > 1 or any(
        not write["answered"] or write["found_nothing"] and write["to_ns"] > deletion["from_ns"]
        for deletion in deletions for write in writes)


def compare_item(run, writes, lines):
    """The lines that values do not confirm. Every loss that values show must have its line."""
    lines = list(lines)
    for write in sorted((write for write in writes if write["why"]), key=lambda write: write["to_ns"]):
        own = [line for line in lines if write["from_ns"] <= run.began_ns + line["at_ns"] <= write["to_ns"] and
               (line["region"], line["operation"], line["why"], line["doubtful"]) ==
               (run.regions[write["region"]], write["operation"], write["why"], False)]
        assert own, f"lost by values, and not listed so: {write}; listed: {lines}"
        lines.remove(own[0])
    assert not lines or has_nameless_absence(writes), f"listed, and not lost by values: {lines}"
    return lines


def opinions(run, seed):
    draw = random.Random(seed)
    mode, kind, deletions = KINDS[(seed - 1) % len(KINDS)]
    strong = mode == "strong"
    faults = draw_round(draw, 0, wipe(draw.choice(REGIONS)), REGIONS)
    run.begin({"for": 2}, {"for": ROUND_S + (2 if strong else 0.5), "faults": faults}, {"do": "heal-all"},
              regions=REGIONS, rtt_ms=draw.choice((4, 20)), cluster={"mode": mode})
    mix = {"write": 0.7 - deletions, "delete": deletions, "read_strong" if strong else "read_eventual": 0.3}
    values = opinion_by_values(run, seed, {"kind": kind, "keys": draw.choice((20, 100)), "mix": mix})
    expect.assertEqual((values["rpo"], run.code), ("ok", PASS), run.verdict)
    credited = credit_deletions(run, values)
    items = collections.defaultdict(lambda: ([], []))
    for write in values["writes"]:
        items[write["key"]][0].append(write)
    for line in run.lost:
        items[key_number(line["key"])][1].append(line)
    beyond = [line for writes, lines in items.values() for line in compare_item(run, writes, lines)]
    lost = collections.Counter(each["why"] for each in values["writes"] + beyond)
    run.expect_figures(rpo_count=lost[DISK], lost_updates=lost[OVERWRITTEN], lost_other=0)
    if strong:
        expect.assertEqual((values["order"], run.figures["linearizable"], run.lost), ("ok", True, []))
    return {f"runs: {mode} {kind}" + " with deletions" * bool(deletions): 1, "writes": len(values["writes"]),
            "lost with a disk": lost[DISK], "lost updates": lost[OVERWRITTEN],
            "losses that an absent item hides from values": len(beyond),
            "reasons that a deletion hides from values": credited}


if __name__ == "__main__":
    play_seeds(opinions, runs=2)
