#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Begins every verb of `tidemark fault` on a running cluster, and looks for its effect from outside."""

import json
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from lib import notes
from lib.cluster import (DEADLINE, EUROPE, REGIONS, ROOT, USA, ApiError, Client, Cluster, ClusterTest, Unknown, main,
                         wait_until)

sys.path.insert(0, f"{ROOT}/chaos/clients/python")
import tidemark  # noqa: E402

LINK = {"from": USA, "to": EUROPE}
THIRD = REGIONS[2]


class Faults(ClusterTest):
    def setUp(self):
        self.table = "orders"
        self.helper = tidemark.attach(self.cluster.control)
        self.fault = self.helper.fault
        self.addCleanup(self.helper.reset)

    def region(self, name=USA):
        return next(region for region in self.helper.request("GET", "/v1/regions") if region["name"] == name)

    def link(self):
        return next(link for link in self.helper.request("GET", "/v1/links") if LINK.items() <= link.items())

    def own(self, path, name=USA):
        return json.loads(self.client(name).http("GET", f"/tidemark/{path}")[2])

    def held(self):
        return [fault["verb"] for fault in self.helper.request("GET", "/v1/faults")["faults"]]

    def reported(self):
        report = self.helper.request("GET", "/v1/live-report?format=both")
        rows = re.findall(r">F\d+ ([^<]+)</th><td[^>]*>([^<]+)</td><td>([^<]*)<", report["html"])
        self.assertEqual("no_fault" in notes.codes(report), not rows)
        return [dict(zip(("id", "verb", "target"), row)) for row in rows]

    def refusal(self, status, text, function, *arguments, **keys):
        with self.assertRaises(tidemark.TidemarkError) as caught:
            function(*arguments, **keys)
        self.assertEqual(caught.exception.status, status, caught.exception)
        self.assertIn(text, str(caught.exception))

    def write(self):
        return self.client().put(self.table, pk="a") is not None

    def fails(self, function):
        try:
            function()
        except (ApiError, Unknown) as error:
            return getattr(error, "type", "no answer")
        return None

    def test_every_verb_has_its_effect(self):
        self.cluster.make_global(self.table, (USA, EUROPE))
        self.client().create("streamed", StreamSpecification={"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"})
        self.client().put("streamed", pk="a")
        here, base = {"region": USA}, {}

        def toxics():
            proxies = self.helper.request("GET", "/proxies").values()
            return {toxic["type"] for proxy in proxies for toxic in proxy["toxics"]}

        def hits():
            return self.write() and self.own("faults")["faults"][0]["hits"]

        def grown(name):
            return lambda: self.write() and self.link()[name] > base[name]

        def state(name):
            return lambda: self.region()["state"] == name

        def clock(name, value):
            return lambda: self.own("status")["clock"][name] == value

        def new_process():
            return self.region()["pid"] not in (None, base["pid"])

        def shards():
            arn = self.client().describe("streamed")["LatestStreamArn"]
            return self.client().call("DynamoDBStreams_20120810.DescribeStream", StreamArn=arn)

        cases = {
            "link.reset": (LINK, grown("blocked_connections")),
            "link.delay": ({**LINK, "delay": "30ms"}, lambda: self.link()["delay_ms"] == 30),
            "link.jitter": ({**LINK, "jitter": "5ms"}, lambda: "latency" in toxics()),
            "link.bandwidth": ({**LINK, "rate": "1MB/s"}, lambda: "bandwidth" in toxics()),
            "link.duplicate": ({**LINK, "percent": 100}, hits),
            "link.reorder": ({**LINK, "percent": 100}, hits),
            "link.loss": ({**LINK, "percent": 100}, hits),
            "link.corrupt": ({**LINK, "percent": 100}, hits),
            "replication.pause": (here, lambda: self.client().put(self.table, pk="held") is not None and
                                  self.client(EUROPE).get(self.table, pk="held") is None and toxics()),
            "replication.lag": ({**here, "delay": "1h"}, lambda: self.write() is not None and any(
                peer["oldest_ms"] > 100 for table in self.own("status")["tables"] for peer in table["replication"])),
            "link.blackhole": (LINK, grown("blocked_bytes")),
            "link.cut": (LINK, lambda: self.link()["state"] == "cut"),
            "link.flap": ({**LINK, "period": "200ms"}, lambda: self.link()["state"] == "up"),
            "partition": ({"shape": "one", **here}, lambda: self.link()["state"] == "cut"),
            "client.block": (here, lambda: self.fails(self.write) == "no answer"),
            "dns.fail": (here, lambda: self.fails(self.write) == "no answer"),
            "api.delay": ({**here, "delay": "1h"}, lambda: self.fails(
                lambda: self.client(through_door=True, timeout=0.1).call("ListTables")) == "no answer"),
            "api.error": (here, lambda: self.fails(self.write) == "InternalServerError"),
            "region.disable": (here, lambda: self.fails(self.write) == "UnrecognizedClientException"),
            "api.throttle": ({**here, "operations": ["PutItem"]}, lambda: "Throughput" in self.fails(self.write)),
            "clock.offset": ({**here, "offset": "5s"}, clock("offset_ms", 5000)),
            "clock.step": ({**here, "offset": "-2s"}, clock("offset_ms", -2000)),
            "clock.rate": ({**here, "ppm": 100}, clock("rate_ppm", 100)),
            "clock.strobe": ({**here, "offset": "1s", "period": "200ms"}, clock("offset_ms", 1000)),
            "index.delay": ({**here, "delay": "7ms"}, lambda: self.region()["index_delay_ms"] == 7),
            "transaction.hold": ({**here, "delay": "8ms"}, lambda: self.region()["transaction_hold_ms"] == 8),
            "ttl.delay": ({**here, "delay": "9ms"}, lambda: self.region()["ttl_delay_ms"] == 9),
            "read.delay": ({**here, "delay": "6ms"}, lambda: self.region()["read_delay_ms"] == 6),
            "zone.stop": ({**here, "zone": "b"}, lambda: self.own("status")["zones"]["stopped"] == 2),
            "metadata.stop": (here, lambda: self.fails(shards) == "InternalServerError"),
            "stream.split": ({**here, "table": "streamed"}, lambda: "ParentShardId" in str(shards())),
            "range.split": ({**here, "table": "streamed", "key": "a"},
                            lambda: self.cluster.status()["splits"][0]["ranges"] == 5),
            "request": ({"kind": "refused"}, lambda: self.fails(
                lambda: self.cluster.client(USA, through_door=True).get(self.table, pk="a")) == "ThrottlingException"),
            "process.pause": (here, state("paused")),
            "process.hiccup": ({**here, "period": "200ms"}, state("paused")),
            "process.kill": (here, state("dead")),
            "process.restart": ({**here, "down": "1ms"}, new_process),
            "process.restart-loop": ({**here, "period": "1h", "down": "1ms"}, new_process),
        }
        for verb, (keys, effect) in cases.items():
            base.update(self.link(), pid=self.region()["pid"])
            with self.subTest(verb), self.fault(verb, **keys):
                wait_until(f"{verb} has an effect", effect)
            self.assertEqual((self.held(), toxics(), self.link()["state"]), ([], set(), "up"), verb)
            self.assertTrue(self.write() and clock("offset_ms", 0)(), verb)
        self.assertEqual([fault["verb"] for fault in self.reported()], list(cases))

        enders = {"process.start": "process.kill", "process.resume": "process.pause", "clock.reset": "clock.step"}
        for verb, other in enders.items():
            self.fault(other, **cases[other][0])
            self.fault(verb, **here)
            self.assertEqual(self.held(), [], verb)
            self.assertTrue(self.write() and clock("offset_ms", 0)(), verb)
        listed = re.findall(r"^([a-z._-]+) .*\n(?:\[.*\n)?    [A-Z]", self.cluster.command("fault", "--help"), re.M)
        of_services = "service.kill", "route.off", "route.on"  # harness/stacks_test.py has their effects
        of_copies = "zone.wipe"  # replication/copies_test.py
        of_aws = "kms.disable", "kinesis.duplicate"  # aws/kms_test.py and aws/kinesis_test.py have theirs
        self.assertEqual(set(listed), {*cases, *enders, *of_services, *of_aws, of_copies,
                                       "leader.kill", "leader.transfer"})

    def test_leaders(self):
        self.refusal(409, "no Region is known to lead", self.fault, "leader.kill")
        self.cluster.make_strong(self.table)
        wait_until("the table is led", self.write)

        def leaders():
            return {group["region"] for group in self.helper.status()["groups"] if group["leads"]}
        heir = next(name for name in REGIONS if {name} != wait_until("it has leaders", leaders))
        self.fault("leader.transfer", to=heir)
        wait_until(f"{heir} leads", lambda: leaders() == {heir})
        self.fault("leader.kill", table=self.table)
        self.assertEqual(self.region(heir)["state"], "dead")

    def test_the_command_and_all_that_show_a_fault(self):
        words = ("fault", "api.error", f"region={USA}", "operations=PutItem,Query", "percent=50")
        name = self.cluster.command(*words).strip()
        line = f"{name}  api.error  {USA}  only PutItem and Query\n"
        self.assertEqual(self.cluster.command("fault", "list"), line)
        self.assertIn(line, self.cluster.command("status"))
        self.assertEqual([fault["id"] for fault in self.helper.request("GET", "/v1/console")["faults"]], [name])
        self.cluster.command("fault", "end", "", status=2)
        self.cluster.command("fault", "client.block", USA, status=2)
        self.cluster.command("fault", "nonsense", status=2)
        self.assertEqual(self.cluster.command("fault", "end", name), line)
        self.assertEqual([(event["kind"], shlex.split(event["command"])) for event in
                          self.helper.request("GET", "/v1/events?newest=2")["events"]],
                         [("fault", ["tidemark", *words]), ("fault_over", ["tidemark", "fault", "end", name])])
        self.assertEqual([fault["id"] for fault in self.reported()], [name])
        self.assertNotIn("faults", self.helper.status())
        self.fault("link.cut", from_=USA, to=EUROPE, for_="50ms")
        wait_until("its time is over", lambda: not self.held() and self.link()["state"] == "up")

    def test_a_kill_is_judged_as_that_of_the_command(self):
        def judge(kill):
            self.cluster.make_global(self.table, (USA, EUROPE))
            self.helper.isolate(USA)
            self.cluster.client(USA, through_door=True).put(self.table, pk="alone")
            kill()
            seen = [(fault["verb"], fault["target"]) for fault in self.reported()]
            lost = [write["key"] for write in self.helper.lost(partial=True)]
            self.helper.reset()
            return seen, lost
        old = judge(lambda: self.helper.kill(USA))
        self.assertEqual(len(old[1]), 1)
        self.assertEqual(judge(lambda: self.fault("process.kill", region=USA)), old)

    def test_a_fault_of_several_regions_names_those_that_it_struck_and_ends_whole(self):
        self.fault("process.kill", region=USA)
        second = self.fault("process.kill", region="all")
        self.assertEqual([fault["target"] for fault in self.helper.request("GET", "/v1/faults")["faults"]],
                         [USA, f"{EUROPE}, {THIRD}"])
        self.refusal(409, f"would end {second.id} for its other", self.fault, "process.start", region=EUROPE)
        self.fault("process.start", region=USA)
        self.assertEqual([region["state"] for region in self.helper.request("GET", "/v1/regions")],
                         ["running", "dead", "dead"])

    def test_a_pause_is_no_fault_of_a_dead_region(self):
        self.fault("process.kill", region=USA)
        self.fault("process.pause", region="all")
        self.assertEqual([fault["target"] for fault in self.reported()], [USA, f"{EUROPE}, {THIRD}"])

    def test_a_kill_takes_its_region_out_of_a_pause(self):
        self.fault("process.pause", region="all")
        self.fault("process.kill", region=USA).end()
        self.assertEqual([fault["target"] for fault in self.helper.request("GET", "/v1/faults")["faults"]],
                         [f"{EUROPE}, {THIRD}"])
        self.assertEqual([(fault["verb"], fault["target"]) for fault in self.reported()],
                         [("process.pause", f"{EUROPE}, {THIRD}"), ("process.kill", USA), ("process.pause", USA)])

    def test_refusals(self):
        for verb, keys, text in (
                ("client.blok", {}, "did you mean 'client.block'"), ("client.block", {}, "needs the key 'region'"),
                ("disk.full", {"region": USA}, "only for scenarios"), ("heal-all", {}, "tidemark heal"),
                ("link.cut", {**LINK, "id": "x"}, "only for scenarios"), ("link.cut", {"a": "b" * 2048}, "2048 bytes"),
                ("process.kill", {"region": USA, "lose_unsynced": True}, "only for scenarios"),
                ("process.restart", {"region": USA, "down": "11s"}, "at most 10 s")):
            self.refusal(400, text, self.fault, verb, **keys)
        self.refusal(400, "expected", self.helper.request, "POST", "/v1/faults")
        self.refusal(404, "no fault has this id", self.helper.request, "DELETE", "/v1/faults/live-99999")
        self.refusal(409, "had no effect", self.fault, "stream.split", region=USA, table="absent")
        self.assertEqual(self.reported(), [])
        for _ in range(32):
            self.fault("api.error", region=USA)
        self.refusal(409, "the limit", self.fault, "api.error", region=USA)
        self.assertEqual(len(self.helper.request("DELETE", "/v1/faults")["faults"]), 32)

    def test_the_faults_of_commands_outlast_a_restart(self):
        helper = self.helper
        helper.set_clock(USA, offset_ms=9)
        helper.fail_api(USA)
        self.fault("process.restart", region=USA, down="1ms")
        self.fault("api.throttle", region=USA).end()
        self.assertEqual(self.own("status")["clock"]["offset_ms"], 9)
        self.assertEqual(self.fails(self.write), "InternalServerError")

    def test_ending_commands_name_a_fault_that_goes_on(self):
        block, cut = self.fault("client.block", region=USA), self.fault("link.cut", **LINK)
        self.assertIn(f"`tidemark fault end {block.id}`", self.cluster.command("api", "heal", USA))
        self.assertIn(f"`tidemark fault end {cut.id}`", self.cluster.command("region", "rejoin", USA))

    def test_a_pause_ends_with_its_process(self):
        self.fault("process.pause", region=USA)
        self.fault("process.restart", region=USA, down="1ms")
        wait_until("no fault is listed", lambda: self.held() == [])

    def test_a_reset_ends_them(self):
        stale = self.fault("client.block", region=USA)
        self.fault("process.hiccup", region=EUROPE, period="100ms")
        self.fault("link.cut", **LINK)
        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(self.fault, "process.restart", region=THIRD, down="10s")
            wait_until("the restart has begun", lambda: "process.restart" in self.held())
            self.helper.reset()
            self.refusal(503, "reset", waiting.result)
        self.assertEqual((self.held(), self.reported(), self.link()["state"]), ([], [], "up"))
        for name in REGIONS:
            self.cluster.client(name, through_door=True).call("ListTables")
        self.fault("link.cut", **LINK)
        stale.end()
        self.assertEqual(self.held(), ["link.cut"])

    def test_a_delay_of_ttl_keeps_only_items_that_expired_within_it(self):
        def put(key, ago):
            self.client().put(self.table, pk=key, expires=int(time.time()) - ago)
            return lambda: self.client().get(self.table, pk=key) is None
        self.client().call("UpdateTimeToLive", TableName=self.client().create(self.table),
                           TimeToLiveSpecification={"AttributeName": "expires", "Enabled": True})
        self.fault("ttl.delay", region=USA, delay="30m")
        recent_is_gone = put("recent", 5)
        wait_until("an item that expired an hour ago is deleted", put("old", 3600))
        self.assertFalse(recent_is_gone())
        self.assertIn("TTL 1800000 ms late", self.cluster.command("status"))
        self.cluster.command("fault", "end")
        wait_until("the other is deleted too", recent_is_gone)

    def test_heal_ends_the_faults_of_all_commands_and_keeps_the_data(self):
        self.cluster.make_global(self.table)
        self.write()
        self.fault("client.block", region=USA)
        self.fault("link.delay", from_=THIRD, to=EUROPE, delay="5ms")
        self.helper.request("POST", f"/proxies/{max(self.helper.request('GET', '/proxies'))}/toxics",
                            {"type": "timeout"})
        for words in (f"link cut {USA} {EUROPE}", f"link delay {USA} {THIRD} 9", f"region isolate {THIRD}",
                      f"api fail {USA}", f"index delay {USA} 7", f"transaction hold {USA} 8", f"clock offset {USA} -2s",
                      f"api throttle {EUROPE}", f"region pause {EUROPE}", f"region wipe {THIRD}"):
            self.cluster.command(*words.split())
        self.assertEqual(self.cluster.command("heal"), "all faults have ended\n")
        self.assertIsNotNone(self.client(THIRD).get(self.table, pk="a"), "the wiped Region has its table back")
        for region in self.helper.request("GET", "/v1/regions"):
            self.assertEqual((region["state"], region["isolated"]), ("running", False))
            self.assertEqual(set(region) & {"api_faults", "clock", "index_delay_ms", "transaction_hold_ms"}, set())
        self.assertEqual([(proxy["enabled"], proxy["toxics"]) for proxy in
                          self.helper.request("GET", "/proxies").values()], [(True, [])] * 6)
        self.assertEqual((self.held(), self.own("status")["clock"]["offset_ms"]), ([], 0))
        self.assertIsNotNone(self.client().get(self.table, pk="a"))
        self.client(EUROPE).put(self.table, pk="b")
        self.assertEqual(len(self.cluster.wait_converged(self.table)), 2)
        notes.one(self.helper.request("GET", "/v1/live-report?format=json&since=0s"), "no_fault")

    def test_heal_keeps_a_forgotten_region_dead_and_a_configured_delay(self):
        with tempfile.NamedTemporaryFile("w", suffix=".yaml") as config:
            json.dump({"links": [{**LINK, "delay_ms": 3}]}, config)
            config.flush()
            with Cluster(options=("--config", config.name)) as cluster:
                helper = tidemark.attach(cluster.control)
                helper.delay(USA, EUROPE, ms=50, both=True)
                helper.kill(THIRD)
                cluster.command("region", "forget", THIRD)
                self.refusal(400, "no body", helper.request, "POST", "/v1/heal", {"region": USA})
                self.assertEqual([region["state"] for region in cluster.command("heal", "--json")["regions"]],
                                 ["running", "running", "dead"])
                self.assertEqual([(link["from"], link["delay_ms"]) for link in helper.request("GET", "/v1/links")
                                  if link["delay_ms"]], [(USA, 3)])
                cluster.command("clock", "offset", USA, "1h")
                cluster.command("ttl", "hold", EUROPE)
                self.assertRegex(cluster.command("heal"), f"ended, but:\n  the clock of {USA} was ahead.*\n"
                                 f"  {EUROPE} keeps its hold of TTL\n  {THIRD} was forgotten")
                cluster.command("reset")
                self.assertEqual(cluster.command("heal"), "all faults have ended\n")

    def test_both_directions_and_times_with_units(self):
        def links(*words):
            return [(link["from"], link["state"], link["delay_ms"]) for link in
                    self.cluster.command("link", *words, "--json")]
        self.assertEqual(links("cut", "--both", USA, EUROPE), [(USA, "cut", 0), (EUROPE, "cut", 0)])
        self.assertEqual(links("delay", USA, EUROPE, "1.5s", "--both"), [(USA, "cut", 1500), (EUROPE, "cut", 1500)])
        self.assertEqual(self.cluster.command("link", "heal", USA, EUROPE, "--both").count(" is up"), 2)
        one = self.cluster.command("link", "delay", USA, EUROPE, "500ms", "--json")
        self.assertEqual(one["delay_ms"], 500)
        self.cluster.command("index", "delay", USA, "2s")
        self.cluster.command("transaction", "hold", USA, "1m")
        self.assertEqual((self.region()["index_delay_ms"], self.region()["transaction_hold_ms"]), (2000, 60000))
        for delay in ("0.5ms", "61m", "-1s", "5x"):
            self.cluster.command("link", "delay", USA, EUROPE, delay, status=2)
        for end, body in ("", {"both": 1}), ("", {"Both": True}), ("", {"direction": "both"}), ("?both=true", None):
            self.refusal(400, "true or false", self.helper.request, "POST", f"/v1/links/{USA}/{EUROPE}/cut{end}", body)
        self.cluster.command("region", "kill", USA, "--both", status=2)
        self.assertEqual({link["state"] for link in self.cluster.command("status", "--json")["links"]}, {"up"})

    def test_a_write_of_an_earlier_process_lags_from_its_commit(self):
        def line():
            lines = self.cluster.command("status", "--json")["replication"]
            return next(each for each in lines if (each["table"], each["from"]) == (self.table, USA))
        self.cluster.make_global(self.table, (USA, EUROPE))
        self.helper.cut(USA, EUROPE)
        self.client(USA).put(self.table, pk="a")
        self.cluster.command("clock", "offset", USA, "10m")
        self.helper.kill(USA)
        self.helper.restart(USA)
        self.cluster.heal(USA, EUROPE)
        wait_until("the write is confirmed", lambda: line()["pending"] == 0)
        self.assertGreater(line()["lag_p50_ms"], 9 * 60000)

    def test_upper_limits_of_a_report(self):
        def expect(status, *limits):
            self.cluster.command("report", "--json", *limits, status=status)
        usa, europe = (self.cluster.client(name, through_door=True) for name in (USA, EUROPE))
        self.cluster.make_global(self.table, (USA, EUROPE))
        expect(3, "--rpo", "0")  # nothing has been written
        self.helper.isolate(USA)
        usa.put(self.table, pk="a", by="usa")
        europe.put(self.table, pk="a", by="europe")
        self.cluster.command("heal")
        self.helper.wait_converged()
        expect(0, "--rpo", "0", "--missing=1", "--error-span", "1h")
        expect(1, "--rpo", "0", "--missing", "0")
        self.helper.isolate(USA)
        usa.put(self.table, pk="b")
        self.helper.wipe(USA)
        expect(3, "--failover", "1h")
        untried = self.helper.report()
        self.assertIsNone(untried.answer["figures"]["failover"])
        self.assertIn("Failover not measured.", untried.headline)
        self.assertEqual(notes.doubts(untried.answer, "failover"), ["no_operations"])
        self.assertEqual(self.fails(lambda: usa.put(self.table, pk="c")), "no answer")
        with self.cluster.operation():
            europe.put(self.table, pk="c")
        expect(0)
        expect(0, "--rpo", "1 write", "--missing", "2")
        expect(4, "--rpo", "1 write", "--failover", "0s")
        expect(1, "--rpo", "0", "--failover", "0s")
        self.client(EUROPE).put(self.table, pk="past the front door")
        expect(4, "--rpo", "1 write", "--failover", "0s")  # a serving Region has that write
        expect(1, "--rpo", "0")
        self.refusal(400, "thresholds as max_KEY", self.helper.request, "GET", "/v1/live-report?format=json&rpo=0")
        for wrong in (["--rpo", "-1"], ["--rpo", "1"], ["--rpo", "1x"], ["--failover", "5"], ["--missing"]):
            self.cluster.command("report", *wrong, status=2)

    def test_a_wait_that_began_before_the_judged_time_has_no_upper_bound(self):
        self.cluster.make_global(self.table, (USA, EUROPE))
        began_ms = self.fault("client.block", region=USA) and int(time.time() * 1000) + 5
        wait_until("the judged time has begun", lambda: time.time() * 1000 > began_ms + 5)
        usa, europe = (self.cluster.client(name, through_door=True) for name in (USA, EUROPE))
        with self.assertRaises(Unknown), self.cluster.operation():
            usa.put(self.table, pk="a")
        with self.cluster.operation():
            europe.put(self.table, pk="a")
        whole, recent = (self.helper.request("GET", f"/v1/live-report?format=json&since_ms={since_ms}")
                         for since_ms in (0, began_ms))
        self.assertIsNotNone(whole["figures"]["failover"])
        self.assertEqual(notes.doubts(recent, "failover"), ["began_earlier"])
        self.assertIsNone(recent["bounds"]["failover"]["at_most"])
        later_ms = int(time.time() * 1000) + 5
        wait_until("a later time has begun", lambda: time.time() * 1000 > later_ms + 5)
        with self.cluster.operation():
            europe.put(self.table, pk="b")
        later = self.helper.request("GET", f"/v1/live-report?format=json&since_ms={later_ms}")
        self.assertEqual(["began_earlier" in notes.codes(report) for report in (whole, later)], [False, False])

    def test_a_region_on_demand_and_a_stop(self):
        with Cluster((USA,)) as cluster:
            helper, late = tidemark.attach(cluster.control), Client(EUROPE, cluster.front)
            later = Client("us-west-2", cluster.front)
            helper.fault("process.hiccup", region=USA, period="100ms")
            late.call("ListTables")
            with helper.fault("replication.pause", region=USA) as pause:
                self.refused("UnrecognizedClientException", f"fault end {pause.id}", later.call, "ListTables")
            later.call("ListTables")
            helper.fault("client.block", region=EUROPE)
            self.assertIsNotNone(self.fails(lambda: late.call("ListTables")))

    @unittest.skipUnless(shutil.which("node"), "node is not installed")
    def test_the_helper_for_node(self):
        script = """(async () => {
            const cluster = await require(process.argv[1]).attach(process.argv[2]);
            await cluster.fault('client.block', { region: 'us-east-1', for: '1h' });
            await (await cluster.fault('api.error', { region: 'all', percent: 12.5 })).end();
        })()"""
        subprocess.run(["node", "-e", script, f"{ROOT}/chaos/clients/node", self.cluster.control], check=True,
                       timeout=DEADLINE)
        self.assertEqual((self.held(), len(self.reported())), (["client.block"], 2))


if __name__ == "__main__":
    main()
