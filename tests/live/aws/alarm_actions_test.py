#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The functions that CloudWatch's alarms call: their events, their Regions, their failures and retries."""

import http.server
import json
import queue
import socket
import threading
import time

from lib.alarms import Case
from lib.cluster import DEADLINE, EUROPE, USA, Unknown, main, wait_until
from lib.minutes import CLOUDWATCH


class Actions(Case):
    def function(self, answer):
        """Gives the URL of a function that answers with these headers, and the queue of its events."""
        events = queue.Queue()

        class Function(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                events.put(json.loads(self.rfile.read(int(self.headers["content-length"]))))
                self.wfile.write(f"HTTP/1.0 200 OK\r\n{answer()}content-length: 0\r\n\r\n".encode())

        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Function))
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}", events

    def test_only_a_running_region_calls_an_action(self):
        url, events = self.function(lambda: "")
        cluster = self.start("--function", f"page={url}")
        cluster.tick(USA, EUROPE)
        for region, name in (USA, "dead"), (EUROPE, "muted"), (EUROPE, "alive"):
            self.put(name, region=region, TreatMissingData="breaching", ActionsEnabled=name != "muted",
                     AlarmActions=[f"arn:aws:lambda:{region}:000000000000:function:page", "arn:aws:sns:::pager"])
        cluster.command("region", "kill", USA)
        self.assertRaises(Unknown, cluster.tick, USA, minutes=5)
        cluster.tick(EUROPE, minutes=5)
        data = events.get(timeout=DEADLINE)["alarmData"]
        self.assertEqual((data["alarmName"], data["previousState"]["value"], data["state"]["value"]),
                         ("alive", "INSUFFICIENT_DATA", "ALARM"))
        self.assertIn("Alarm dead is not evaluated, because us-east-1 does not run.", cluster.command("status"))
        self.assertIn("Did not execute action arn:aws:sns:::pager", str(cluster.api("GET", "/v1/events")))
        self.assertTrue(events.empty())

    def test_a_function_stops_with_the_region_of_its_arn(self):
        cluster, arn = self.start("--function", "page=none"), f"arn:aws:lambda:{EUROPE}:000000000000:function:page"
        stopped = f"Failed to execute action {arn}, because {EUROPE} does not run"
        for verb, summary in ("pause", stopped), ("resume", f"Invoked action {arn}"), ("kill", stopped):
            cluster.command("region", verb, EUROPE)
            self.put(verb, AlarmActions=[arn])
            cluster.aws(CLOUDWATCH, "SetAlarmState", AlarmName=verb, StateValue="ALARM", StateReason="test")
            history = cluster.aws(CLOUDWATCH, "DescribeAlarmHistory", AlarmName=verb, HistoryItemType="Action")
            self.assertEqual([one["HistorySummary"] for one in history["AlarmHistoryItems"]], [summary])
            self.assertEqual(f"Not all actions of alarm {verb}" in cluster.command("status"),
                             summary == stopped)

    def test_the_status_tells_of_a_call_that_fails_or_breaks_off(self):
        port = self.enterContext(socket.socket())
        port.bind(("127.0.0.1", 0))
        cluster = self.start("--function", f"page=http://127.0.0.1:{port.getsockname()[1]}")
        self.put("late", AlarmActions=[f"arn:aws:lambda:{USA}:000000000000:function:page"])
        cluster.aws(CLOUDWATCH, "SetAlarmState", AlarmName="late", StateValue="ALARM", StateReason="test")
        wait_until("it is told", lambda: "because the function cannot be reached" in cluster.command("status"))
        port.listen()
        for state in "OK", "ALARM":
            cluster.aws(CLOUDWATCH, "SetAlarmState", AlarmName="late", StateValue=state, StateReason="test")
        cluster.command("region", "restart", USA)
        self.assertIn("its Region stopped before the answer", cluster.command("status"))
        for state in "OK", "ALARM":  # the cluster must end in order during a call
            cluster.aws(CLOUDWATCH, "SetAlarmState", AlarmName="late", StateValue=state, StateReason="test")

    def test_a_function_that_fails_is_called_twice_more(self):
        failures = iter([True] * 4)
        url, events = self.function(lambda: "x-amz-function-error: Unhandled\r\n" * next(failures, False))
        cluster, began = self.start("--function", f"page={url}", regions=(USA,)), time.time()

        def calls_until(second, failed):
            cluster.api("POST", f"/v1/regions/{USA}/clock", rate_ppm=-1000000,
                        offset_ms=int((began + second - time.time()) * 1000))
            cluster.alarms()
            wait_until("the failure", lambda: str(cluster.api("GET", "/v1/events")).count("at attempt") >= failed)
            return events.qsize()

        def fire(name):
            self.put(name, AlarmActions=[f"arn:aws:lambda:{USA}:000000000000:function:page"])
            cluster.aws(CLOUDWATCH, "SetAlarmState", AlarmName=name, StateValue="ALARM", StateReason="test")

        calls_until(0, 0)
        fire("hopeless")
        wait_until("the first failure", lambda: "attempt 1 of 3" in cluster.command("status"))
        for second, calls in (50, 1), (70, 2), (180, 2), (200, 3), (600, 3):
            self.assertEqual(calls_until(second, calls), calls, second)
        fire("mended")
        wait_until("its failure", lambda: "actions of alarm mended" in cluster.command("status"))
        calls_until(670, 4)
        wait_until("its success", lambda: "actions of alarm mended" not in cluster.command("status"))
        self.assertRegex(cluster.command("status"), "actions of alarm hopeless.*attempt 3 of 3")
        self.assertEqual([event["alarmData"]["alarmName"] for event in events.queue], ["hopeless"] * 3 + ["mended"] * 2)


if __name__ == "__main__":
    main()
