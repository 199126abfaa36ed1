#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Two opinions on one run. A built-in workload goes through the front door (opinion_main.c) and is judged by the
unique values that it writes. The run judges the same requests by their versions. Both must name the same lost writes
for the same reasons, and agree on linearizability."""

import collections
import itertools
import json
import os
import random

from lib.cluster import BUILD, DEADLINE, REGIONS
from lib.drill import DISK, OVERWRITTEN, PASS, expect, play_seeds, wipe
from verdicts.lost_list_test import ROUND_S, draw_round

OPINION = os.path.abspath(BUILD).removesuffix("/planted") + "/tests/opinion_main"
TABLE = "tidemark-chaos"
# Mode, workload, share of deletions. The seeds take them in turn.
KINDS = (("eventual", "lww-conflict", 0), ("strong", "swap-register", 0.1), ("eventual", "swap-register", 0.1),
         ("eventual", "cas-register", 0), ("strong", "cas-register", 0), ("eventual", "lww-conflict", 0.1),
         ("eventual", "swap-register", 0), ("strong", "swap-register", 0))


def key_number(key):
    return int(key["pk"]["S"].removeprefix("k"))


def ledger_rows(drill):
    def value(side):
        return int(side["item"]["v"]["N"]) if side.get("item") else 0

    for region in drill.regions:
        after = ""
        while after is not None:
            page = json.loads(drill.direct(region).http("GET", f"/tidemark/conflicts?limit=1000&after={after}")[2])
            yield from ({"key": key_number(row["key"]), "winner": value(row["winner"]), "loser": value(row["loser"]),
                         "region": drill.regions.index(row["detected_in"]), "version": row["loser"]["version"]}
                        for row in page["conflicts"])
            after = page.get("next")


def opinion_by_values(drill, seed, workload):
    """Lets the workload run through the second phase, and finishes the drill."""
    (drill.folder / "values.yaml").write_text(json.dumps({
        "name": "values", "seed": seed, "cluster": drill.scenario["cluster"], "phases": [{"for": "1m"}],
        "workload": {**workload, "rate": f"{300 // drill.slowness}/s", "clients_per_region": 4, "timeout": "2s"}}))
    program = drill.spawn([OPINION, "values.yaml", f"127.0.0.1:{drill.front}"])
    expect.assertEqual(drill.read_line(program), "ready")
    drill.next_phase()
    print(file=program.stdin, flush=True)
    drill.next_phase()
    program.terminate()
    expect.assertEqual(drill.read_line(program), "stopped")
    drill.wait_equal(TABLE)
    drill.wait_converged(TABLE)
    print(file=program.stdin, flush=True)
    expect.assertEqual(drill.read_line(program), "looked")
    rows = list(ledger_rows(drill))
    drill.finish()
    deaths = [{"at_ns": loss["at_ns"], "region": drill.regions.index(loss["region"])} for loss in drill.events("loss")]
    opinion, _ = program.communicate(json.dumps({"deaths": deaths, "rows": rows}), DEADLINE)
    expect.assertEqual(program.returncode, 0)
    (drill.folder / "values.json").write_text(opinion)
    return {**json.loads(opinion), "rows": rows, "deaths": deaths}


def credit_deletions(drill, values):
    """A deletion in a survivor's ledger had left its Region, and so had the writes before it. The checker of values
    misses this, as the row has no value to name the deletion. Corrects the reasons, and gives their number."""
    (death,), count = values["deaths"], 0
    arrived = {row["version"] for row in values["rows"] if not row["loser"] and row["region"] != death["region"]}
    for line, write in itertools.product((line for line in drill.lost if line["version"] in arrived), values["writes"]):
        same = (key_number(line["key"]), line["region"]) == (write["key"], drill.regions[write["region"]])
        if same and write["why"] == DISK and write["from_ns"] < drill.began_ns + line["at_ns"] < death["at_ns"]:
            write["why"], count = OVERWRITTEN, count + 1
    return count


def has_nameless_absence(writes):
    """An absent item has no value that names its deletion, so values may miss a loss of such an item."""
    deletions = [write for write in writes if write["operation"] == "delete"]
    return len(deletions) > 1 or any(
        not write["answered"] or write["found_nothing"] and write["to_ns"] > deletion["from_ns"]
        for deletion in deletions for write in writes)


def compare_item(drill, writes, lines):
    """The lines that values do not confirm. Every loss that values show must have its line."""
    lines = list(lines)
    for write in sorted((write for write in writes if write["why"]), key=lambda write: write["to_ns"]):
        own = [line for line in lines if write["from_ns"] <= drill.began_ns + line["at_ns"] <= write["to_ns"] and
               (line["region"], line["operation"], line["why"], line["doubtful"]) ==
               (drill.regions[write["region"]], write["operation"], write["why"], False)]
        assert own, f"lost by values, and not listed so: {write}; listed: {lines}"
        lines.remove(own[0])
    assert not lines or has_nameless_absence(writes), f"listed, and not lost by values: {lines}"
    return lines


def opinions(drill, seed):
    draw = random.Random(seed)
    mode, kind, deletions = KINDS[(seed - 1) % len(KINDS)]
    strong = mode == "strong"
    faults = draw_round(draw, 0, wipe(draw.choice(REGIONS)), REGIONS)
    drill.begin({"for": 2}, {"for": ROUND_S + (2 if strong else 0.5), "faults": faults}, {"do": "heal-all"},
                regions=REGIONS, rtt_ms=draw.choice((4, 20)), cluster={"mode": mode})
    mix = {"write": 0.7 - deletions, "delete": deletions, "read_strong" if strong else "read_eventual": 0.3}
    values = opinion_by_values(drill, seed, {"kind": kind, "keys": draw.choice((20, 100)), "mix": mix})
    expect.assertEqual((values["rpo"], drill.code), ("ok", PASS), drill.verdict)
    credited = credit_deletions(drill, values)
    items = collections.defaultdict(lambda: ([], []))
    for write in values["writes"]:
        items[write["key"]][0].append(write)
    for line in drill.lost:
        items[key_number(line["key"])][1].append(line)
    beyond = [line for writes, lines in items.values() for line in compare_item(drill, writes, lines)]
    lost = collections.Counter(each["why"] for each in values["writes"] + beyond)
    drill.expect_figures(rpo_count=lost[DISK], lost_updates=lost[OVERWRITTEN], lost_other=0)
    if strong:
        expect.assertEqual((values["order"], drill.figures["linearizable"], drill.lost), ("ok", True, []))
    return {f"runs: {mode} {kind}" + " with deletions" * bool(deletions): 1, "writes": len(values["writes"]),
            "lost with a disk": lost[DISK], "lost updates": lost[OVERWRITTEN],
            "losses that an absent item hides from values": len(beyond),
            "reasons that a deletion hides from values": credited}


if __name__ == "__main__":
    play_seeds(opinions, runs=2)
