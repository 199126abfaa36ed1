# SPDX-License-Identifier: Apache-2.0
"""A program that reports its operations is told its own record's figure, whatever its style.

The programs are each style of styles_test.py, and five whose waits no single request shows.
The record's figure is the longest wait of a piece of work since the
fault, or the span of the failed work if that is longer. The lower bound must be that figure. The upper bound may add
only time in which the program began no work, because nothing then shows whether it has recovered."""

import contextlib
import dataclasses
import itertools
import threading
import time

from lib import notes
from lib.cluster import EUROPE, USA, Unknown, item
from lib.scripted_run import PROGRAM, command_line, expect, play_all
from lib.styles_draws import STYLES, Draw
from lib.styles_gates import Scenario, failover_bounds, outage_of
from programs.styles_program import operation

TOLERANCE_S = 0.2
PAUSE_S = 0.1


@dataclasses.dataclass
class Work:
    start: float
    end: float
    ok: bool


def compare(title, report, source, works, began):
    """Compares the report with the pieces of work. The fault began at the time `began`."""
    works = [dataclasses.replace(work, start=max(work.start, began)) for work in works if work.end > began]
    failed = [work for work in works if not work.ok]
    span = max(work.end for work in failed) - min(work.start for work in failed) if failed else 0
    figure = max(span, *(work.end - work.start for work in works))
    ends = sorted((work.start, work.end) for work in works)
    idle = max([ends[0][0] - began, *(after[0] - before[1] for before, after in itertools.pairwise(ends))])
    at_least, at_most = failover_bounds(report)
    print(f"{title}: its ledger gives {figure:.3f} s, told {at_least:.3f} to {at_most:.3f} s\n", end="", flush=True)
    expect.assertEqual(report["operations"]["source"], source)
    expect.assertEqual(report["figures"]["failed_operations"], len(failed))
    expect.assertAlmostEqual(at_least, figure, delta=TOLERANCE_S)
    pauses = 2 if failed else 1  # one before the recovery, and one before the first failure
    expect.assertLessEqual(at_most, figure + pauses * idle + TOLERANCE_S)


# ---- The styles

def play_style(run, seed, style):
    """A program takes 1.6 s to fail over. The users of a service report nothing, and get errors until it moves."""
    service = STYLES[style].service
    draw = Draw(seed, style, "none" if service else "slow-failover", "scenario", "kill", "front-door")
    with Scenario(draw, run.folder) as gate:
        gate.play([])
    requests = sorted(gate.record.requests, key=lambda request: request.work)
    pieces = [list(piece) for _, piece in itertools.groupby(requests, lambda request: request.work)]
    compare(style, notes.of_run(run.out), "switch" if service else "program",
            [Work(piece[0].start, piece[-1].end, piece[-1].ok) for piece in pieces], outage_of(run.out)[0])


# ---- The five programs

class Program:
    def __init__(self, run):
        self.run, self.works, self.numbers = run, [], itertools.count()
        self.path = (run.folder / "path").read_text().strip()

    @contextlib.contextmanager
    def work(self, name, due=None):
        """Reports one piece of work, and notes it in the record. The caller may set `ok` in the yielded line."""
        start = due or time.monotonic()
        with operation(self.path, next(self.numbers), name, time.monotonic() - start) as line:
            yield line
            self.works.append(Work(start, time.monotonic(), line["ok"]))

    def send(self, region, call, table, key):
        """Returns None if there was no response."""
        with contextlib.suppress(Unknown):
            return self.run.client(region).call(
                call, TableName=table, **{"Item" if call == "PutItem" else "Key": item(pk=key)})
        return None

    def fail_over(self, call, table, key, tries):
        for _ in range(tries):
            expect.assertIsNone(self.send(USA, call, table, key))
            time.sleep(PAUSE_S)
        self.send(EUROPE, call, table, key)

    def order(self, region, *calls):
        with self.work("order") as line:
            line["ok"] = all(self.send(region, call, "orders", "shared") is not None for call in calls)
        time.sleep(PAUSE_S / 2)

    @contextlib.contextmanager
    def beside(self, *calls):
        """Another thread orders in Europe all the time."""
        def loop():
            while not done.is_set():
                self.order(EUROPE, *calls)

        done, thread = threading.Event(), threading.Thread(target=loop)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()

    def kill(self):
        self.run.region("kill", USA)


def order_and_audit_entry(program):
    program.kill()
    with program.work("order"):
        for table in "orders", "audit":
            program.fail_over("PutItem", table, "a", 8)


def queue_behind_slow_writes(program):
    program.kill()
    began = time.monotonic()
    for number in range(7):
        with program.work("order", began + number * PAUSE_S / 2):
            program.fail_over("PutItem", "orders", str(number), 3)


def one_thread_retries_a_read(program):
    with program.beside("GetItem", "PutItem"):
        program.kill()
        with program.work("order"):
            program.fail_over("GetItem", "orders", "shared", 16)
            program.send(EUROPE, "PutItem", "orders", "a")


def writes_are_given_up(program):
    program.kill()
    for region in [USA, EUROPE, EUROPE] * 10:
        program.order(region, "PutItem")


def one_thread_polls(program):
    fault = program.run.ask("POST", "faults", do="link.delay", delay="1600ms", to=EUROPE, **{"from": USA})
    with program.beside("PutItem"):
        program.send(USA, "PutItem", "audit", "account")
        with program.work("order"):
            while "Item" not in program.send(EUROPE, "GetItem", "audit", "account"):
                time.sleep(PAUSE_S)
            program.send(EUROPE, "PutItem", "orders", "a")
    program.run.ask("DELETE", f"faults/{fault['id']}")


def play_program(run, script):
    run.begin(workload={"exec": 'echo "$TIDEMARK_OPERATIONS" >path; ' + PROGRAM})
    for table in "orders", "audit":
        run.make_global(table)
    program = Program(run)
    program.order(USA, "PutItem")
    script(program)
    for _ in range(8):  # these successes show the recovery
        program.order(EUROPE, "PutItem")
    run.finish()
    compare(script.__name__, run.report, "program", program.works, outage_of(run.out)[0])


def main():
    parser = command_line()
    parser.set_defaults(at_once=9)
    programs = order_and_audit_entry, queue_behind_slow_writes, one_thread_retries_a_read, writes_are_given_up
    play_all({**{style: (play_style, seed, style) for seed, style in enumerate(STYLES)},
              **{script.__name__: (play_program, script) for script in (*programs, one_thread_polls)}},
             parser.parse_args())


if __name__ == "__main__":
    main()
