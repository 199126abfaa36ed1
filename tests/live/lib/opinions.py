# SPDX-License-Identifier: Apache-2.0
"""A second opinion on a scripted run: a built-in workload calls the front door, and is judged by its values."""

import json
import os

from lib.cluster import BUILD, DEADLINE
from lib.scripted_run import expect

OPINION = os.path.abspath(BUILD).removesuffix("/planted") + "/tests/opinion_main"
TABLE = "tidemark-chaos"


def key_number(key):
    return int(key["pk"]["S"].removeprefix("k"))


def ledger_rows(run):
    def value(side):
        return int(side["item"]["v"]["N"]) if side.get("item") else 0

    for region in run.regions:
        after = ""
        while after is not None:
            page = json.loads(run.direct(region).http("GET", f"/tidemark/conflicts?limit=1000&after={after}")[2])
            yield from ({"key": key_number(row["key"]), "winner": value(row["winner"]), "loser": value(row["loser"]),
                         "region": run.regions.index(row["detected_in"]), "version": row["loser"]["version"]}
                        for row in page["conflicts"])
            after = page.get("next")


def opinion_by_values(run, seed, workload):
    """Lets the workload run through the second phase, and finishes the run."""
    (run.folder / "values.yaml").write_text(json.dumps({
        "name": "values", "seed": seed, "cluster": run.scenario["cluster"], "phases": [{"for": "1m"}],
        "workload": {**workload, "rate": f"{300 // run.slowness}/s", "clients_per_region": 4, "timeout": "2s"}}))
    program = run.spawn([OPINION, "values.yaml", f"127.0.0.1:{run.front}"])
    expect.assertEqual(run.read_line(program), "ready")
    run.next_phase()
    print(file=program.stdin, flush=True)
    run.next_phase()
    program.terminate()
    expect.assertEqual(run.read_line(program), "stopped")
    run.wait_equal(TABLE)
    run.wait_converged(TABLE)
    print(file=program.stdin, flush=True)
    expect.assertEqual(run.read_line(program), "looked")
    rows = list(ledger_rows(run))
    run.finish()
    deaths = [{"at_ns": loss["at_ns"], "region": run.regions.index(loss["region"])} for loss in run.events("loss")]
    opinion, _ = program.communicate(json.dumps({"deaths": deaths, "rows": rows}), DEADLINE)
    expect.assertEqual(program.returncode, 0)
    (run.folder / "values.json").write_text(opinion)
    return {**json.loads(opinion), "rows": rows, "deaths": deaths}
