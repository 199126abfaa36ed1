#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Everything that `tidemark up` says about missing writes, against a program's own ledger. A seed draws
the program's style (checkpoint_program.py), its calls and the faults. At checkpoints during the faults and after
healing, each output must agree with the oracle (checkpoint_oracle.py), or say that it does not know. Such answers are
counted, so that they cannot hide errors."""

import collections
import json
import math
import random
import re
import sys
import time
import traceback
from concurrent.futures import ProcessPoolExecutor

from lib import notes
from lib.checkpoint_oracle import DISK, DOWN, OVERWRITTEN, Finding, Watch, count, trail
from lib.cluster import DEADLINE, REGIONS, wait_until
from lib.scripted_run import command_line
from lib.inheritance import TEST_NAME
from lib.running_verdicts import is_all_clear
from programs.checkpoint_program import (DEAD, DELETE, EVENTUAL, OPERATIONS, PAUSED, REGIONAL, SERVING, STRONG, Program,
                                         Stage, Unknowable)

# An episode is a row of faults that overlap. They strike the program's Region, or after "second" or "third" another.
CUTS = ("isolate", "isolate", "cut", "cut both", "delay")
ENDS = ("kill", "kill", "wipe", "wipe", "forget", "pause")
HANGS = ("pause", "hold")
ERRORS = (*HANGS, "fail", "fail", "throttle", "restart")
TWO_DOWN = ("third", ("isolate",), ENDS, "second", ENDS)
EPISODES = ((CUTS, ENDS), (CUTS, ENDS), (CUTS, ERRORS), (ERRORS, ENDS), (ERRORS, CUTS), (CUTS, ERRORS, ENDS), (HANGS,),
            (HANGS, CUTS), (CUTS, "second", ENDS), (ERRORS, "second", ENDS), TWO_DOWN,
            *2 * [(("isolate",), "between tries", ENDS)])
SETTINGS = ("clock offset", "clock offset", "clock rate", "index delay", "stream split")
HEADLINE = {"rpo_count": ("lost", "stranded"), "lost_updates": ("overwritten", "pending")}
DURING, HEALED = "during faults", "after healing"
UNKNOWN_SHARE_MAX, UNFINISHED_SHARE_MAX, RUNS_FOR_A_SHARE = 0.02, 0.05, 50
UNFINISHED = "seeds that were not played to their end"


class Disagreement(AssertionError):
    pass


def item_of(entry):
    return entry["table"], entry["key"]["pk"]["S"]


class Comparison:
    """The outputs of one checkpoint against one truth."""

    def __init__(self, truth):
        self.truth, self.complaints = truth, []
        self.answers = []  # the subject of each, and whether Tidemark knew it
        self.found = {name: getattr(truth, name)()
                      for name in ("resurrected", "torn_transactions", "granted_twice", "lost_tables")}

    def require(self, holds, subject, details):
        if not holds:
            self.complaints.append(f"{subject}: {details}")

    def number(self, subject, findings, told, at_least=0, at_most=None):
        least, most = count(findings)
        self.answers.append((subject, told is not None))
        low, high = (told, told) if told is not None else (at_least or 0, math.inf if at_most is None else at_most)
        self.require(low <= most and least <= high, subject, f"told {low} to {high}, true {least} to {most}")

    def entries(self, subject, told, findings, complete):
        """`told` has the entries by what they are about. Yields those that claim something true, with the finding."""
        for about, entry in told:
            self.require(entry.get("doubtful") or about in findings, f"{subject} has a false entry", f"{about} {entry}")
            if not entry.get("doubtful") and about in findings:
                yield about, entry, findings[about]
        for about, finding in findings.items():
            self.require(not (complete and finding.sure) or about in dict(told), f"{subject} lacks an entry",
                         f"{about.writes if subject.endswith('transactions') else about} {finding}")

    def _write_of(self, line):
        """By its version. If nobody has seen that, it is the last such write by then. `at_ms` is rounded down."""
        writes = [write for write in self.truth.fates if write.item == item_of(line)]
        named = [write for write in writes if line["version"] and line["version"] in
                 [version.label for version in write.versions] + [each.label for each in write.call.tries]]
        by_then = [write for write in writes if write.acknowledged and
                   write.acknowledged.began_ms < line["at_ms"] + 3 and
                   (write.kind == DELETE) == (line["operation"] == "delete")]
        return (named or by_then or [None])[-1]

    def _line(self, write, line, fate):
        truth, why, about = self.truth, line["why"], f"{write} {line}"
        self.require(why in fate.whys, "why", f"not one of {fate.whys}: {about}")
        self.require(line["late"] in fate.late, "late", about)
        self.require(line["now"] in truth.now(write) | {"unknown"}, "now", f"not one of {truth.now(write)}: {about}")
        self.answers.append(("now", line["now"] != "unknown"))
        self.require(line["region"] in {each.region for each in write.call.tries}, "region", about)
        self.require((line["operation"] == "delete") == (write.kind == DELETE), "operation", about)
        self.require(not line.get("item") or trail(line["item"])[-1] == write.call.name, "item", about)
        must, may = truth.held_by(write, why)
        holders = {each["region"]: each["state"] for each in line["held_by"]}
        self.require(must <= set(holders) <= may, "held_by", f"must name {must}, may name {may}: {about}")
        self.require(all(state == truth.watch.state(region, write.item[0]) for region, state in holders.items()),
                     "state in held_by", about)
        last = {disk.region for disk in truth.last_disks(write)} if why == DISK else {None}
        self.require(line["lost_in"] in last, "lost_in", f"not one of {last}: {about}")

    def lost(self, subject, answer, lines):
        self.answers.append((subject, answer["complete"]))
        told = [(self._write_of(line), line) for line in lines]
        self.require(len(dict(told)) == len(told), f"{subject} has a write twice", told)
        self.require(not (answer["complete"] and any(line["doubtful"] for line in lines)), "complete", "with doubts")
        for entry in self.entries(subject, told, self.truth.missing, answer["complete"]):
            self._line(*entry)
        self.findings(answer, answer["complete"])
        self.summary(answer)

    def findings(self, lists, complete):
        for name in ("resurrected", "granted_twice"):
            told = [(item_of(entry), entry) for entry in lists[name] or ()]
            list(self.entries(name, told, self.found[name], complete and lists[name] is not None))
        torn, told = self.found["torn_transactions"], []
        for entry in sorted(lists["torn_transactions"] or (), key=lambda entry: entry["doubtful"]):
            stand, missing = ({item_of(each) for each in entry[part]} for part in ("stand", "missing"))
            fitting = [call for call, finding in torn.items() if call not in dict(told) and finding.stand <= stand and
                       finding.missing <= missing and stand | missing <= {write.item for write in call.writes} and
                       entry["acknowledged"] == bool(call.writes[0].acknowledged)]
            told.append((max(fitting, key=lambda call: torn[call].sure, default=None), entry))
        list(self.entries("torn_transactions", told, torn, complete and lists["torn_transactions"] is not None))
        told = [(entry["table"], entry) for entry in lists["lost_tables"]]
        for _, entry, finding in self.entries("lost_tables", told, self.found["lost_tables"], True):
            self.require(entry["why"] in finding.whys, "why of a lost table", entry)

    def summary(self, answer):
        complete, told = answer["complete"], [note["code"] for note in answer["notes"] if "missing" in note["topics"]]
        least, most = count([finding for found in (self.truth.missing, *self.found.values())
                             for finding in found.values()])
        self.require(not (is_all_clear(answer) and (least or not complete)), "summary says that all is well", told)
        is_plain = is_all_clear(answer) and set(told) <= {"lost", "overwritten", "loss_before_write"}
        self.require(is_plain or most or not complete, "summary does not say that all is well", told)

    def _missing(self, whys):
        return [Finding(fate.sure and fate.whys <= whys) for fate in self.truth.missing.values() if fate.whys & whys]

    def report(self, report):
        figures = report["figures"]
        true = {"rpo_count": self._missing({DISK, DOWN}), "lost_updates": self._missing({OVERWRITTEN}),
                "missing": self.truth.missing.values(), "repeated_writes": self.truth.repeated_writes(),
                **{name: self.found[name].values() for name in ("resurrected", "torn_transactions", "granted_twice")}}
        for name, findings in true.items():
            self.number(name, findings, figures[name], **report["bounds"].get(name, {}))
        for name, codes in HEADLINE.items():
            told = [note["count"] for code in codes for note in notes.every(report, code)]
            told = [each["at_least"] if isinstance(each, dict) else each for each in told]
            self.require(figures[name] is None or figures[name] == sum(told), "headline", report["headline"])
        self.findings(report["findings"], report["complete"])
        self.summary(report)
        notes.check_explained(report)

    def rpo(self, code, answer):
        self.lost("rpo", answer, (answer["lost"] or []) + (answer["overwritten"] or []))
        is_lost = count(self._missing({DISK, DOWN}))[0] or self.found["lost_tables"]
        self.require(code in (1, 3) or not is_lost, "exit code of rpo", code)

    def conflicts(self, rows, text, healed):
        truth, listed = self.truth, set()
        for row in rows:
            loser = next((version for version in truth.parent if version.item == item_of(row) and
                          version.label == row["loser"]["version"]), None)
            listed.add(loser)
            last = truth.greatest(item_of(row))
            if loser and last and not truth.watch.is_filling():
                self.require(row["loser"].get("item") == loser.value, "item in conflicts", row)
                self.require(row["missing"] in (None, loser not in truth.line(last)), "missing in conflicts", row)
        for write, fate in truth.missing.items():
            if fate.sure and fate.whys == {OVERWRITTEN} and fate.late == {False}:
                self.require(not text.startswith("no write has been"), "conflicts denies a conflict", write)
                self.require(not healed or truth.watch.lost_disks or listed & set(write.versions),
                             "conflicts lacks a row", write)

    def loss(self, disk, text):
        told = re.match(r"\S+ lost (up to )?(no|\d+|an unknown number)", text)
        self.require(told, "loss event", text)
        if told:
            number = 0 if told[2] == "no" else int(told[2]) if told[2].isdigit() else None
            self.number("loss event", self.truth.lost_with(disk), None if told[1] else number, 0, number)

    def forget(self, disk, answer):
        lost = answer["lost"]
        exact = answer["complete"] and not answer["partial"]
        self.require(all(each["table"] == REGIONAL for each in lost["only_there"] or ()), "only_there of forget", lost)
        self.number("forget", self.truth.only_on(disk), lost["writes"] if exact else None, 0, lost["writes"])


class Run(Stage):
    """One seed: a cluster, its faults and the checkpoints."""

    def __init__(self, seed):
        self.draw = draw = random.Random(seed)
        super().__init__(draw.sample(REGIONS, draw.choice((2, 3, 3))))
        if draw.random() < 0.15:
            self.tables[REGIONAL] = self.regions[:1]
        elif len(self.regions) == 3 and draw.random() < 0.3:
            self.tables[STRONG] = self.regions
        self.app, self.watch = Program(self, random.Random(draw.random())), Watch(self)
        self.script, self.requests_to_wait = iter(()), 0
        self.checkpoint_is_due = False
        self.counts = collections.Counter()

    # What the program and the oracle ask.

    def tables_in_use(self):
        """Not a regional table that is lost."""
        return [table for table in self.tables if any(table in disk.tables for disk in self.watch.disks.values())]

    def is_well(self, region):
        return self.watch.state(region, EVENTUAL) == SERVING and not self.has("fail", region)

    def before_request(self):
        while self.requests_to_wait == 0:
            self.requests_to_wait = next(self.script, -1)
        self.requests_to_wait -= 1

    def after_write(self):
        self.watch.settle(slow_links=False)

    # Faults.

    def _can_strike(self, verb, region):
        losers = {disk.region for disk in self.watch.lost_disks} | {region}
        if verb in ("wipe", "forget"):  # one Region keeps the global tables
            return self.down.get(region) != DEAD and len(losers) < len(self.regions)
        if verb == "kill":
            return self.down.get(region) != DEAD
        return not self.has(verb, region) and (verb in CUTS or region not in self.down)

    def strike(self, verb, region):
        if not self._can_strike(verb, region):
            return
        other = self.draw.choice([each for each in self.regions if each != region])
        if verb not in ("kill", "wipe", "forget") or any(fault[::2] == ("delay", region) for fault in self.faults):
            self.watch.settle()  # else the writes on a slow link end with their Region
        self.tell(f"{verb} {region} {other if verb in CUTS[2:] else ''}")
        self.counts[f"fault: {verb}"] += 1
        if verb in ("cut", "cut both", "delay"):
            action, body = ("delay", {"delay_ms": self.draw.choice((80, 250))}) if verb == "delay" else ("cut", {})
            for link in {(region, other), (other, region) if verb == "cut both" else (region, other)}:
                self.ask("POST", f"links/{link[0]}/{link[1]}/{action}", **body)
                self.faults += [(action, *link)] * ((action, *link) not in self.faults)
        elif verb in ("fail", "throttle"):
            self.order(region, f"api-{verb}", operations=OPERATIONS, percent=self.draw.choice((50, 100)))
        elif verb == "hold":
            self.order(region, "transaction-hold", ms=3_600_000)
        else:
            self.order(region, "kill" if verb == "forget" else verb)
        if verb in ("kill", "wipe", "forget", "pause"):
            self.faults = [fault for fault in self.faults if fault != ("pause", region, None)]
            self.down[region] = PAUSED if verb == "pause" else DEAD
        if verb == "restart":
            self.restarted = time.monotonic()
        elif verb not in ("cut", "cut both", "delay", "forget"):
            self.faults.append((verb, region, None))
        if verb in ("wipe", "forget"):
            self._lose(verb, region)
        self.watch.settle(slow_links=False)

    def _lose(self, verb, region):
        self.watch.lose(region)
        self.has_lost_disks = True
        disk, answer = self.watch.lost_disks[-1], None
        if verb == "forget":
            self.watch.look()
            self.forgotten.add(region)
            answer = self.order(region, f"forget?wait_ms={300 if self.faults else 5000}")

        def event():
            events = [each["text"] for each in self.ask("GET", "events")["events"]
                      if each["kind"] == "loss" and not each["text"].startswith("table ")]
            return events[len(self.watch.lost_disks) - 1:]
        text = wait_until("the loss has its event", event)[0]
        self.tell(f"  {text} {answer or ''}")
        self.watch.settle()
        self.watch.rule_out()
        self.judge(DURING, lambda comparison: (comparison.loss(disk, text), answer and comparison.forget(disk, answer)))

    def end(self, fault):
        verb, region, other = fault
        self.tell(f"end of {verb} {region} {other or ''}")
        self.faults.remove(fault)
        if other:
            self.ask("POST", f"links/{region}/{other}/{'heal' if verb == 'cut' else verb}",
                     **{"delay_ms": 0} if verb == "delay" else {})
        elif verb == "hold":
            self.order(region, "transaction-hold", ms=0)
        elif verb in ("kill", "wipe", "pause"):
            self.order(region, "resume" if verb == "pause" else "restart")
            del self.down[region]
            self.restarted = self.restarted if verb == "pause" else time.monotonic()
        else:
            self.order(region, "rejoin" if verb == "isolate" else "api-heal")
        self.watch.settle(slow_links=False)

    def change_setting(self, verb, region):
        self.tell(f"{verb} {region}")
        self.counts[f"fault: {verb}"] += 1
        self.watch.settle()
        if verb.startswith("clock"):
            self.clocks_moved = True
            self.order(region, "clock", **{"offset_ms": self.draw.choice((-60_000, -300, 300, 60_000))}
                       if verb == "clock offset" else {"rate_ppm": self.draw.choice((-500_000, 500_000))})
        elif verb == "index delay":
            self.order(region, "index-delay", ms=100)
        elif verb == "stream split":
            self.order(region, "stream-split", table=EVENTUAL, check=False)
        else:  # items expire only here, so that the oracle has seen them
            for route in ("ttl-release", "ttl-hold") if verb == "ttl release" else ("ttl-sweep",):
                self.order(region, route, check=False)
        self.watch.settle(slow_links=False)

    def _pause_script(self):
        """The number of requests that the program sends before the next step."""
        for verbs, share in ((SETTINGS, 0.08), (("ttl sweep", "ttl sweep", "ttl release"), 0.5 * self.app.expires)):
            if self.draw.random() < share and self.up():
                self.change_setting(self.draw.choice(verbs), self.draw.choice(self.up()))
        return self.draw.randint(1, 5) * (1 + self.app.reads_first + (self.app.failover == "by health check"))

    def _hang_one_try(self, region):
        """A try is carried out without an answer, and the retry finds its work done."""
        verb = "hold" if "transaction" in self.app.kinds else "pause"
        self.strike(verb, region)
        for _ in range(8):
            yield 1
            if any(each.call.writes for each in self.app.pending()):
                break
        if self.has(verb, region):
            self.end((verb, region, None))
        yield 2

    def episode(self):
        victim = self.app.instances[0].region
        others = [region for region in self.regions if region != victim]
        region = victim
        for step in TWO_DOWN if STRONG in self.tables and self.draw.random() < 0.5 else self.draw.choice(EPISODES):
            if step in ("second", "third"):
                region = others[0 if step == "second" else -1]
            elif step == "between tries":
                yield from self._hang_one_try(region)
            else:
                self.strike(self.draw.choice(step), region)
                region = victim
                yield self._pause_script() + (3 if step is not ENDS else 0)
        while endable := [fault for fault in self.faults if self.can_end(fault)]:
            self.checkpoint_is_due = True
            yield self._pause_script()
            self.end(self.draw.choice(endable))

    # Checkpoints.

    def judge(self, when, compare):
        """The outputs must all agree with one of the possible truths."""
        comparisons = []
        for truth in self.watch.truths():
            comparisons.append(Comparison(truth))
            compare(comparisons[-1])
            if not comparisons[-1].complaints:
                break
        best = min(comparisons, key=lambda comparison: len(comparison.complaints))
        if best.complaints:
            raise Disagreement("\n".join(dict.fromkeys(best.complaints)))
        for subject, is_known in best.answers:
            self.counts[f"answers {when}"] += 1
            if not is_known:
                self.counts.update([f"unknown {when}", f"unknown {when}: {subject}"])
        return best

    def checkpoint(self, when):
        for _ in range(10):
            self.watch.settle()
            before = self.watch.picture()
            lost, report = self.ask("GET", "lost"), self.ask("GET", "live-report?format=json")
            code, rpo = self.execute("rpo", "--json")
            rows = self.ask("GET", "conflicts")
            text = "" if rows or not lost["lost"] else self.execute("conflicts")[1]
            self.watch.look()
            if self.watch.picture() == before:
                break
        else:
            raise Unknowable("the Regions did not come to rest")
        self.watch.rule_out()
        self.tell(f"checkpoint {when}: {report['headline']} | {lost['summary']} | {lost['why_incomplete']}")
        self.story += [f"          {disk.region} {self.down.get(disk.region, '')} {disk.tables} " + ", ".join(
            f"{'/'.join(item)}: {version}" for item, version in sorted(disk.shown.items()))
            for disk in self.watch.disks.values()]

        def compare(comparison):
            comparison.lost("lost", lost, lost["lost"] or [])
            comparison.report(report)
            comparison.rpo(code, json.loads(rpo))
            comparison.conflicts(rows, text, when == HEALED)
        best = self.judge(when, compare)
        self.counts.update(f"found: {name}" for name, found in best.found.items() if count(found.values())[0])
        self.counts.update({f"found: {'late' if fate.late == {True} else ' or '.join(sorted(fate.whys))}"
                            for fate in best.truth.missing.values() if fate.sure})
        self.counts["found: repeated_writes"] += bool(count(best.truth.repeated_writes())[0])

    def heal(self):
        """A strong table that has lost two members may never serve again."""
        self.faults.clear()  # those of forgotten Regions
        for table in self.tables_in_use():
            if table != STRONG or len(self.watch.lost_disks) < 2:
                answer = self.ask("GET", f"converged?table={table}&regions={','.join(self.members(table))}"
                                         f"&timeout_ms={int(500 * DEADLINE)}")
                assert answer["converged"], answer
        self.app.fail_back(self.up())

    def play(self):
        self.make_global(EVENTUAL)
        if REGIONAL in self.tables:
            self.client(self.regions[0]).create(REGIONAL)
        if STRONG in self.tables:
            self.make_strong(STRONG)
        if self.app.expires:
            for region in self.regions:
                self.order(region, "ttl-hold")
            for table in set(self.tables) - {STRONG}:
                self.client(self.regions[0]).call("UpdateTimeToLive", TableName=table, TimeToLiveSpecification={
                    "Enabled": True, "AttributeName": "expires"})
        self.tell(f"{self.tables}: {self.app.style()}")
        self.counts.update([f"style: {style}" for style in self.app.style()] + [f"table: {t}" for t in self.tables])
        self.watch.look()
        while not any(write.acknowledged and write.versions for call in self.app.calls for write in call.writes):
            self.app.work()
        for _ in range(2):
            self.script, self.requests_to_wait = self.episode(), self.draw.randint(0, 3)
            while self.requests_to_wait >= 0:
                self.app.work()
                if self.checkpoint_is_due and self.faults:
                    self.checkpoint(DURING)
                self.checkpoint_is_due = False
            self.heal()
            for _ in range(2):
                self.app.work()
            self.heal()
            self.checkpoint(HEALED)
        self.counts.update(f"call: {call.operation}" for call in self.app.calls)


def play(seed):
    """The counts of the seed, and its story if it has failed. A run whose truth cannot be known is played again."""
    counts = collections.Counter()
    for _ in range(2):
        run = Run(seed)
        try:
            with run:
                run.play()
            return counts + run.counts, None
        except Unknowable as reason:
            counts[f"plays that were ended, because {reason}"] += 1
        except Exception as error:
            told = error if isinstance(error, Disagreement) else traceback.format_exc()
            return counts, "\n".join([*run.story, str(told), f"Repeat it: {sys.argv[0]} --runs 1 --seed {seed}"])
    return counts + run.counts + collections.Counter([UNFINISHED]), None


def main():
    parser = command_line()
    parser.add_argument("--runs", type=int, default=12)
    parser.add_argument("--seed", type=int, default=1, help="of the first run")
    options = parser.parse_args()
    seeds, totals, failed = range(options.seed, options.seed + options.runs), collections.Counter(), 0
    with ProcessPoolExecutor(options.at_once) as pool:
        for seed, (counts, story) in zip(seeds, pool.map(play, seeds)):
            totals += counts
            failed += bool(story)
            print(f"seed {seed}: FAILED\n{story}" if story else f"seed {seed}: ok", flush=True)
    for what, number in sorted(totals.items()):
        print(f"{number:8} {what}")
    passed = len(seeds) - failed
    for what, most in ((f"unknown {HEALED}", UNKNOWN_SHARE_MAX * totals[f"answers {HEALED}"]),
                       (UNFINISHED, UNFINISHED_SHARE_MAX * len(seeds))):
        if len(seeds) >= RUNS_FOR_A_SHARE and totals[what] > most:
            failed += 1
            print(f"FAILED: {totals[what]} {what}, of at most {most:.0f}")
    print(f"{TEST_NAME}: {passed} passed, {failed} failed, 0 skipped")
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
