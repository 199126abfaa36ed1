#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""A drill gives a destroyed Region its triggers back, and saves what its checks need."""

import gzip
import json
import sys
import tempfile
import unittest
from pathlib import Path

from lib.cluster import EUROPE, USA, main
from lib.drill import Drill
from lib.runs import PASS
from lib.triggers import TABLE
from lib.writer import WRITER

TRIGGER = """
  Mail:
    Type: AWS::Lambda::EventSourceMapping
    Properties:
      FunctionName: mail
      EventSourceArn: !GetAtt Orders.StreamArn
      StartingPosition: LATEST
      FilterCriteria: {Filters: [{Pattern: !Sub '{"dynamodb": {"NewImage": {"by": {"S": ["${AWS::Region}"]}}}}'}]}
"""
PROGRAM = WRITER.replace('Client(region, port, timeout=1).put("payments", id=key)',
                         'for _ in "12": Client(region, port, timeout=1).put("orders", pk=key, by=region)')


class Destroyed(unittest.TestCase):
    def test_the_triggers_come_back_with_the_tables(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-triggers-")))
        cluster = {"tables": "template.yaml", "functions": ["mail=none"]}
        for name, text in {"template.yaml": TABLE + TRIGGER, "writer.py": PROGRAM,
                           "cluster.yaml": json.dumps(cluster)}.items():
            (folder / name).write_text(text)
        drill = Drill(folder, "--cluster", "cluster.yaml", "--parameters", f"AWS::Region={USA},{EUROPE}",
                      "--outages", "destroyed", "--before", "1s", "--for", "2s", "--after", "3s",
                      "--", sys.executable, "-B", "writer.py", "report").finish(PASS)
        run = drill.run()
        drill.recheck()
        events = [json.loads(line) for line in (run / "events.ndjson").read_text().splitlines()]
        back_ns = max(event["to_ns"] for event in events if event["type"] == "fault")
        later = [event.get("handlers") for event in events
                 if event["type"] == "change" and event["region"] == USA and event["made_ns"] > back_ns]
        self.assertGreater(len(later), 5)
        self.assertEqual(later, [[USA]] * len(later))
        with gzip.open(run / "journal.ndjson.gz") as journal:
            puts = [item for line in journal for table in json.loads(line).get("tables", [])
                    for item in table.get("items", []) if item.get("effect") == "put"]
        self.assertEqual([put.get("unchanged") for put in puts[:2]], [None, True])


if __name__ == "__main__":
    main()
