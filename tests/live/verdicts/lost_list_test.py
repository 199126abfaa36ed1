#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""lost.ndjson against the ledger of the program itself, write by write. A seed draws tables, writers and faults.
The program (trail_program.py) finds its missing writes by the values of its items. It uses a version only to tell
which write a line is about."""

import collections
import json
import random
import sys

from lib.cluster import DEADLINE, REGIONS, wait_until
from lib.loss_rounds import ROUND_S, draw_round
from lib.runs import PASS
from lib.scripted_run import DISK, DOWN_S, OVERWRITTEN, Late, expect, play_seeds, power_cut, wipe
from programs import trail_program
from programs.trail_program import NEVER_WRITTEN, trail_of, unfold


def kill_before_the_answers(region):
    """The Region is killed while writes wait for fsync. They are in its store, and nobody has learnt their versions."""
    return [{"do": "disk.slow", "region": region, "calls": "sync", "delay": "80ms", "at": 0.2, "for": 0.5},
            {"do": "process.kill", "region": region, "at": 0.6, "for": DOWN_S}]


def draw_plan(seed):
    draw = random.Random(seed)
    regions = draw.sample(REGIONS, draw.choice((2, 3, 3)))
    kinds = draw.choice(([wipe], [wipe], [wipe], [power_cut], [wipe, wipe], [wipe, wipe, wipe], [power_cut, wipe]))
    losses = [kind(draw.choice(regions[1:])) for kind in kinds]  # the first Region keeps the global tables alive
    tables = {name: ("eventual", regions) for name in ("orders", "stock")[:draw.randint(1, 2)]}
    writers = [(name, home, list(tables)) for name, home in zip("abcd", [losses[0]["region"], *regions])]
    for name, home, own in draw.sample(writers, draw.randint(0, 2)):
        own.append(f"local-{name}")
        tables[own[-1]] = "regional", [home]
    if len(regions) == 3 and kinds == [wipe] and draw.random() < 0.7:
        tables["accounts"] = "strong", regions
        writers += [(name, home, ["accounts"]) for name, home in zip("ef", regions[1:])]
    synced = power_cut in kinds and draw.random() < 0.6
    fsync = power_cut not in kinds and draw.random() < 0.4
    faults = kill_before_the_answers(draw.choice(regions)) if fsync else []
    faults += [fault for i, loss in enumerate(losses) for fault in draw_round(draw, fsync + i, loss, regions)]
    return {"seed": seed, "regions": regions, "tables": tables, "writers": writers, "processes": draw.randint(1, 2),
            "faults": faults, "rounds": fsync + len(losses), "durability": "fsync" if fsync else "os",
            "losses": len(losses), "power_cuts": power_cut in kinds, "synced": synced and losses[0]["region"],
            "deletions": synced or power_cut not in kinds, "rtt_ms": draw.choice((2, 10, 30)),
            "sharing": draw.choice((0, 0.1, 0.3)), "roaming": draw.choice((0, 0.02, 0.1)),
            "create_again": draw.random() < 0.7, "clean_up": draw.random() < 0.3}


def make_tables(run, plan):
    for table, (mode, regions) in plan["tables"].items():
        (run.make_strong if mode == "strong" else run.make_global)(table, regions)


def run_writers(run, plan):
    """The writers' ledgers."""
    count = plan["processes"]
    shares = [{**plan, "writers": plan["writers"][i::count], "door": run.front, "pause_s": 0.015 * run.slowness}
              for i in range(count)]
    programs = [run.spawn([sys.executable, trail_program.__file__, json.dumps(share)]) for share in shares]
    make_tables(run, plan)
    for program in programs:
        print(file=program.stdin, flush=True)
    for program in programs:
        expect.assertEqual(run.read_line(program), "ready")
    if plan["synced"]:
        run.sync(plan["synced"])
    run.next_phase()
    for program in programs:
        print(file=program.stdin, flush=True)
    run.next_phase()
    return [ledger for program in programs for ledger in json.loads(program.communicate(timeout=DEADLINE)[0])]


def last_items(run, plan):
    """{table: {key: item}} of the tables that are left."""
    names = {region: wait_until("the Region serves", lambda: run.direct(region).call("ListTables"))["TableNames"]
             for region in plan["regions"]}
    return {table: {item["pk"]["S"]: item for item in run.wait_equal(table, regions)}
            for table, (_, regions) in plan["tables"].items() if table in names[regions[0]]}


def is_later(other, write):
    """The possible answers. Of two requests at the same time, either may be the later one."""
    if other["from_ns"] > write["to_ns"]:
        return {True}
    return {False} if other["to_ns"] < write["from_ns"] and other["outcome"] == "promised" else {False, True}


class Oracle:
    """What the program knows of its writes. Of the run it takes only the times of the faults."""

    def __init__(self, ledgers, items, deleted, faults):
        self.items, self.deleted, self.faults, self.ledgers = items, deleted, faults, ledgers
        self.writes = {write["name"]: write for ledger in ledgers for write in ledger["writes"]}
        self.deletions, self.absences, self.lives = (
            collections.ChainMap(*(ledger[part] for ledger in ledgers)) for part in ("deletions", "absences", "lives"))
        self.losses = [fault for fault in faults if fault["id"].startswith("loss")]
        for write in self.writes.values():
            if write["blind_since_ns"] and any(loss["from_ns"] + DOWN_S * 1e9 < write["to_ns"]
                                               for loss in self.losses_of(write["region"], write["blind_since_ns"])):
                raise Late("a Region may have lost an item between a read and a write without a condition")
            assert write["outcome"] != "refused" or write["name"] not in self.last_trail(write), write
        self.promised = [write for write in self.writes.values() if write["outcome"] == "promised"]
        self.missing = [write for write in self.promised if write["name"] not in self.last_trail(write)]

    def losses_of(self, region, since_ns):
        return [loss for loss in self.losses if loss["target"] == region and loss["from_ns"] + DOWN_S * 1e9 > since_ns]

    def has_table(self, write):
        return write["table"] in self.items and write["life"] == self.lives[write["table"]]

    def last_trail(self, write):
        if not self.has_table(write):
            return []
        stored = self.items[write["table"]].get(write["key"])
        return unfold(trail_of(stored, self.absences.get(write["key"], NEVER_WRITTEN)), self.deletions)

    def reasons(self, write):
        """Values cannot tell whether a write that had a rival left its Region before the loss."""
        losses = self.losses_of(write["region"], write["from_ns"])
        if not losses or any(write["name"] in names and not self.losses_of(region, write["from_ns"])
                             for ledger in self.ledgers for region, names in ledger["shown"].items()):
            return {OVERWRITTEN}
        cut_off = any(cut["id"].startswith("alone") and cut["target"].startswith(write["region"]) and
                      cut["from_ns"] < write["from_ns"] and losses[0]["from_ns"] < cut["to_ns"] for cut in self.faults)
        no_rival = set(self.last_trail(write)) <= set(unfold(write["read"], self.deletions))
        return {DISK} if cut_off or no_rival else {DISK, OVERWRITTEN}

    def item_states(self, write):
        """What the item is in the end, before any clean-up of tables."""
        if not self.has_table(write):
            return {"gone"}
        if write["key"] in self.items[write["table"]]:
            last = self.writes[self.last_trail(write)[-1]]
            return {"written_again" if later else "older" for later in is_later(last, write)}
        states = {"gone"}
        for other in self.writes.values():
            if (other["kind"], other["key"]) != ("Delete", write["key"]) or other is write:
                continue
            done = other["outcome"] == "promised" or other["name"] in self.last_trail(write)
            if done and is_later(other, write) == {True}:
                return {"deleted_later"}
            if other["outcome"] != "refused" and True in is_later(other, write):
                states.add("deleted_later")
        return states

    def states(self, write):
        dropped = self.has_table(write) and write["table"] in self.deleted
        return {"deleted_later"} if dropped else self.item_states(write)


def is_about(line, write, began_ns):
    return (write["from_ns"] <= began_ns + line["at_ns"] <= write["to_ns"] and
            (line["table"], line["key"], line["region"], line["operation"]) ==
            (write["table"], {"pk": {"S": write["key"]}}, write["region"],
             "delete" if write["kind"] == "Delete" else "put") and write["version"] in (None, line["version"]))


def compare(run, oracle):
    """Pairs of a missing write and its line."""
    lines, pairs, wrong = list(run.lost), [], []
    for write in oracle.missing:
        line = next((line for line in lines if is_about(line, write, run.began_ns)), None)
        if not line:
            wrong.append(f"missing, and not listed: {write}")
            continue
        lines.remove(line)
        pairs.append((write, line))
        if line["doubtful"] or line["why"] not in oracle.reasons(write) or line["now"] not in oracle.states(write):
            wrong.append(f"should be certain, {oracle.reasons(write)} and {oracle.states(write)}: {line}")
    # The journal cannot tell what a write without an answer has replaced, so the run is right to doubt it.
    unanswered = {write["key"] for write in oracle.writes.values() if write["outcome"] == "unknown"}
    doubts = [line for line in lines if line["doubtful"] and line["key"]["pk"]["S"] in unanswered]
    wrong += [f"listed, and not missing: {line}" for line in lines if line not in doubts]
    assert not wrong, "\n".join([f"{len(wrong)} differences; {run.verdict}", *wrong[:10]])
    if doubts:
        raise Late("a fault cut off an answer, and the run's figures are bounds")
    rpo = [write for write, line in pairs if line["why"] == DISK]
    run.expect_figures(rpo_count=len(rpo), lost_updates=len(pairs) - len(rpo), lost_other=0)
    # A writer that gives up just as its answer comes resets its connection. The journal cannot tell if it was read.
    writes = run.report["bounds"].get("writes") or dict.fromkeys(("at_least", "at_most"), run.figures["writes"])
    unknown = sum(write["outcome"] == "unknown" for write in oracle.writes.values())
    assert writes["at_least"] <= len(oracle.promised) <= writes["at_most"] <= writes["at_least"] + unknown, writes
    # A new write after an unanswered one looks like a retry with another body.
    repeats = run.report["bounds"].get("repeated_writes", {})
    expect.assertEqual(repeats.get("at_least", run.figures["repeated_writes"]), 0)
    least, most = (len({(write["table"], write["key"]) for write in rpo
                        if holds(state in ("gone", "older") for state in oracle.item_states(write))})
                   for holds in (all, any))
    expect.assertIn(run.figures["rpo_items"], range(least, most + 1))
    expect.assertEqual(run.code, PASS, run.verdict)
    return pairs


def totals(plan, oracle, pairs):
    features = {"missing writes": pairs, "an RPO above 0": any(line["why"] == DISK for _, line in pairs),
                "two processes": plan["processes"] > 1, "several losses": plan["losses"] > 1,
                "a power cut": plan["power_cuts"], "tables deleted at the end": oracle.deleted,
                "a table created again": any(oracle.lives.values()), "a strong table": "accounts" in plan["tables"]}
    counts = collections.Counter(f"runs with {name}" for name, present in features.items() if present)
    counts.update(f"faults: {fault['do']}" for fault in plan["faults"])
    counts.update(f"writes: {write['outcome']}" for write in oracle.writes.values())
    counts["writes: unknown, and in a last trail"] = sum(
        write["outcome"] == "unknown" and write["name"] in oracle.last_trail(write) for write in oracle.writes.values())
    for write, line in pairs:
        counts.update(["missing", f"missing, by request: {write['request']}", f"missing, why: {line['why']}",
                       f"missing, by table: {plan['tables'][write['table']][0]}", f"missing, now: {line['now']}"])
        counts["missing, of which the program cannot tell `why`"] += len(oracle.reasons(write)) > 1
        counts["missing, of which the program cannot tell `now`"] += len(oracle.states(write)) > 1
    return counts


def trails(run, seed):
    plan = draw_plan(seed)
    run.begin({"for": 2}, {"for": plan["rounds"] * ROUND_S + 0.5, "faults": plan["faults"]}, {"do": "heal-all"},
              regions=plan["regions"], rtt_ms=plan["rtt_ms"], cluster={"durability": plan["durability"]},
              expect={"rpo_count": ">=0"})
    ledgers = run_writers(run, plan)
    items = last_items(run, plan)
    (run.folder / "ledgers.json").write_text(json.dumps({"plan": plan, "ledgers": ledgers, "items": items}))
    deleted = [table for table in items if plan["clean_up"] and plan["tables"][table][0] != "strong"]
    for table in deleted:
        run.delete_table(table, plan["tables"][table][1])
    run.finish()
    oracle = Oracle(ledgers, items, deleted, run.events("fault"))
    return totals(plan, oracle, compare(run, oracle))


if __name__ == "__main__":
    play_seeds(trails, runs=4)
