#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Commands and verbs begin and end the faults of one list."""

import json
import random
import re
import sys
import unittest
from collections import namedtuple
from concurrent.futures import ThreadPoolExecutor

from lib import notes
from lib.cluster import EUROPE, REGIONS, ROOT, USA, ApiError, Cluster, ClusterTest, main, wait_until

sys.path.insert(0, f"{ROOT}/chaos/clients/python")
import tidemark  # noqa: E402

THIRD = REGIONS[2]
LINK = {"from": USA, "to": EUROPE}
# `begin` and `end` are the command's route and body. `asks`: its Region must run. `stops`: it then does not.
Twin = namedtuple("Twin", "verb keys begin end asks stops", defaults=(True, False))


def twins(region, other):
    here, link = {"region": region}, {"from": region, "to": other}
    at, on = f"regions/{region}/", f"links/{region}/{other}/"
    return [
        Twin("link.cut", link, (on + "cut", {}), (on + "heal", {}), asks=False),
        Twin("link.delay", {**link, "delay": "7ms"}, (on + "delay", {"delay_ms": 7}), (on + "delay", {"delay_ms": 0}),
             asks=False),
        Twin("process.kill", here, (at + "kill", {}), (at + "restart", {}), stops=True),
        Twin("process.pause", here, (at + "pause", {}), (at + "resume", {}), stops=True),
        Twin("clock.offset", {**here, "offset": "-2s"}, (at + "clock", {"offset_ms": -2000}),
             (at + "clock", {"offset_ms": 0})),
        Twin("api.throttle", {**here, "operations": ["ListTables"]},
             (at + "api-throttle", {"operations": ["ListTables"]}), (at + "api-heal", {"operations": ["ListTables"]})),
        Twin("index.delay", {**here, "delay": "5ms"}, (at + "index-delay", {"ms": 5}), (at + "index-delay", {"ms": 0})),
        Twin("read.delay", {**here, "delay": "6ms", "percent": 40}, (at + "read-delay", {"ms": 6, "percent": 40}),
             (at + "read-delay", {"ms": 0})),
        Twin("transaction.hold", {**here, "delay": "8ms"}, (at + "transaction-hold", {"ms": 8}),
             (at + "transaction-hold", {"ms": 0})),
        Twin("zone.stop", {**here, "zone": "b"}, (at + "zone-stop", {"zone": "b"}), (at + "zone-start", {"zone": "b"})),
    ]


def draw(seed):
    """Steps, each a twin and whether it begins."""
    rng, held, steps = random.Random(seed), [], []
    while len(steps) < 8:
        twin = rng.choice(held if held and rng.random() < 0.4 else twins(*rng.sample((USA, EUROPE), 2)))
        if twin.asks and any(at.stops and at != twin and at.keys["region"] == twin.keys["region"] for at in held):
            continue
        steps.append((twin, twin not in held))
        held.remove(twin) if twin in held else held.append(twin)
    return steps


def listed(helper):
    return helper.request("GET", "/v1/faults")["faults"]


def ids(helper):
    return [fault["id"] for fault in listed(helper)]


def reported(helper):
    """Each fault's verb and target, and whether it still lasts."""
    page = helper.request("GET", "/v1/live-report?format=both")["html"]
    rows = re.findall(r">F\d+ [^<]+</th><td[^>]*>([^<]+)</td><td>([^<]*)</td><td[^>]*>[^<]*</td><td[^>]*>([^<]*)", page)
    return [(verb, target.replace("&gt;", ">"), lasted == "to the end") for verb, target, lasted in rows]


def state(cluster, helper):
    """As the cluster has it, and as each Region that runs tells it."""
    seen = {"links": [(link["state"], link["delay_ms"]) for link in helper.request("GET", "/v1/links")],
            "faults": sorted((fault["verb"], fault["target"], fault.get("scope")) for fault in listed(helper))}
    for region in helper.request("GET", "/v1/regions"):
        seen[region["name"]] = {key: region[key]
                                for key in region.keys() - {"pid", "address", "endpoint", "api_faults"}}
        if region["state"] != "running":
            continue
        client = cluster.client(region["name"])
        own = json.loads(client.http("GET", "/tidemark/status")[2])
        seen[region["name"]].update(own_clock=own["clock"]["offset_ms"], own_zones=own["zones"]["stopped"])
        try:
            client.call("ListTables")
        except ApiError as error:
            seen[region["name"]]["error"] = error.type
    return seen


class Sequences(unittest.TestCase):
    def play(self, by_command):
        """For each seed: the state after each step, the faults of the report, and the state after healing."""
        results = []
        with Cluster((USA, EUROPE), options=("--durability", "os")) as cluster:
            helper = tidemark.attach(cluster.control)
            for seed in range(50):
                rng, states = random.Random(seed), []
                for twin, begins in draw(seed):
                    if by_command(rng):
                        route, body = twin.begin if begins else twin.end
                        helper.request("POST", f"/v1/{route}", body)
                    elif begins:
                        helper.fault(twin.verb, **twin.keys)
                    else:
                        name, = (fault["id"] for fault in listed(helper) if fault["verb"] == twin.verb and
                                 fault["target"].startswith(twin.keys.get("region") or twin.keys["from"]))
                        helper.request("DELETE", f"/v1/faults/{name}")
                    states.append(self.settled(cluster, helper))
                faults = self.settled_report(helper)
                helper.request("POST", "/v1/heal")
                results.append((states, faults, state(cluster, helper)))
                helper.reset()
        return results

    def settled(self, cluster, helper):
        """A Region that has started gets the errors of a verb a moment later."""
        def agrees():
            seen = state(cluster, helper)
            for name in USA, EUROPE:
                throttled = any(fault[:2] == ("api.throttle", name) for fault in seen["faults"])
                self.assertEqual("error" in seen[name], throttled and seen[name]["state"] == "running")
                self.assertEqual(("process.kill", name, None) in seen["faults"], seen[name]["state"] == "dead")
            return seen
        return wait_until("the Regions are as the list says", agrees, poll=0.01)

    def settled_report(self, helper):
        """A kill that a command has ended lasts in the report until the Region has its settings again."""
        def agrees():
            faults = reported(helper)
            self.assertEqual(sum(lasts for _, _, lasts in faults), len(listed(helper)))
            return faults
        return wait_until("the report is as the list says", agrees, poll=0.01)

    def test_commands_and_verbs_give_the_same_states_and_reports(self):
        with ThreadPoolExecutor() as pool:
            commands, verbs, mixed = pool.map(self.play, (lambda _: True, lambda _: False, lambda r: r.random() < 0.5))
        self.maxDiff = None
        for seed, (_, faults, healed) in enumerate(commands):
            with self.subTest(seed=seed, steps=[(twin.verb, twin.keys, begins) for twin, begins in draw(seed)]):
                self.assertEqual(verbs[seed], commands[seed])
                self.assertEqual(mixed[seed], commands[seed])
                self.assertEqual([verb for verb, _, _ in faults], [twin.verb for twin, begins in draw(seed) if begins])
                self.assertEqual(healed, commands[0][2])


class Mixing(ClusterTest):
    def setUp(self):
        self.helper = tidemark.attach(self.cluster.control)
        self.addCleanup(self.helper.reset)

    def links(self, member="state"):
        return {(link["from"], link["to"]): link[member] for link in self.helper.request("GET", "/v1/links")}

    def cut(self):
        return {link for link, seen in self.links().items() if seen == "cut"}

    def region(self, name=USA):
        return next(region for region in self.helper.request("GET", "/v1/regions") if region["name"] == name)

    def test_a_commands_fault_is_listed_and_ended_by_its_id_alone(self):
        self.cluster.command("link", "cut", USA, EUROPE)
        verb = self.helper.fault("link.cut", **LINK)
        name = f"command:link.cut:{USA}:{EUROPE}"
        self.assertEqual(self.cluster.command("fault", "list"),
                         f"{name}  link.cut  {USA} -> {EUROPE}\n{verb.id}  link.cut  {USA} -> {EUROPE}\n")
        self.assertEqual(listed(self.helper)[0]["command"], f"tidemark link cut {USA} {EUROPE}")
        self.assertEqual([fault["id"] for fault in self.helper.status()["faults"]], [verb.id])
        self.cluster.command("fault", "end")
        self.assertEqual((ids(self.helper), self.cut()), ([name], {(USA, EUROPE)}))
        self.cluster.command("fault", "end", name)
        self.assertEqual((ids(self.helper), self.cut()), ([], set()))
        self.cluster.command("fault", "end", name, status=1)

    def test_an_ending_command_takes_its_part_out_of_a_wider_fault(self):
        cut = self.helper.fault("link.cut", from_=USA, to="all")
        kill = self.helper.fault("process.kill", region="all")
        self.helper.heal(USA, EUROPE)
        self.helper.restart(THIRD)
        self.assertEqual([(fault["id"], fault["target"]) for fault in listed(self.helper)],
                         [(cut.id, f"{USA} -> {THIRD}"), (kill.id, f"{USA}, {EUROPE}")])
        self.assertEqual((self.cut(), [self.region(name)["state"] for name in REGIONS]),
                         ({(USA, THIRD)}, ["dead", "dead", "running"]))
        self.assertEqual(reported(self.helper), [
            ("link.cut", f"{USA} -> {THIRD}", True), ("process.kill", f"{USA}, {EUROPE}", True),
            ("link.cut", f"{USA} -> {EUROPE}", False), ("process.kill", THIRD, False)])
        pid = self.region(THIRD)["pid"]
        self.cluster.command("fault", "end")
        self.assertEqual((self.cut(), self.region()["state"], self.region(THIRD)["pid"]), (set(), "running", pid))

    def test_the_end_of_a_verbs_fault_leaves_a_commands(self):
        with (self.helper.fault("process.pause", region=EUROPE), self.helper.fault("process.kill", region=THIRD),
              self.helper.fault("index.delay", region=USA, delay="5ms"),
              self.helper.fault("link.delay", **LINK, delay="5ms"),
              self.helper.fault("clock.step", region=USA, offset="1s")):
            self.helper.pause(EUROPE)
            self.helper.wipe(THIRD)
            self.cluster.command("index", "delay", USA, "9")
            self.helper.delay(USA, EUROPE, ms=9)
            self.helper.set_clock(USA, offset_ms=9)
            self.assertEqual((self.links("delay_ms")[USA, EUROPE], self.region()["index_delay_ms"],
                              self.region()["clock"]["offset_ms"]), (14, 9, 1009))
        self.assertEqual((self.links("delay_ms")[USA, EUROPE], self.region()["index_delay_ms"],
                          self.region()["clock"]["offset_ms"], self.region(EUROPE)["state"],
                          self.region(THIRD)["state"]), (9, 9, 9, "paused", "dead"))
        for verb, region in ("process.resume", EUROPE), ("process.start", THIRD), ("clock.reset", USA):
            self.helper.fault(verb, region=region)
        wait_until("two are left", lambda: len(listed(self.helper)) == 2)
        self.assertEqual([fault["verb"] for fault in listed(self.helper)], ["index.delay", "link.delay"])

    def test_a_fault_is_not_listed_once_its_ending_command_has_answered(self):
        self.helper.fault("process.kill", region=USA)
        self.helper.restart(USA)
        self.assertEqual(ids(self.helper), [])

    def test_the_report_names_a_witness(self):
        with Cluster((USA, EUROPE), witnesses=(THIRD,)) as cluster:
            helper = tidemark.attach(cluster.control)
            helper.kill(THIRD)
            self.assertIn(THIRD, notes.one(helper.report().answer, "fault", verb="process.kill")["what"])

    def test_rejoin_ends_only_a_partition_of_that_region(self):
        self.helper.fault("partition", shape="one", region=USA)
        self.helper.isolate(USA)
        self.helper.rejoin(EUROPE)
        self.assertEqual(len(self.cut()), 4)
        self.helper.rejoin(USA)
        self.assertEqual((self.cut(), ids(self.helper)), (set(), []))

    def test_toxiproxys_routes_begin_and_end_faults(self):
        proxy = f"/proxies/{USA}->{EUROPE}"
        hole = self.helper.fault("link.blackhole", **LINK)
        self.helper.request("POST", f"{proxy}/toxics", {"type": "bandwidth", "attributes": {"rate": 5}})
        self.helper.request("POST", proxy, {"enabled": False})
        slow, cut = (f"command:link.{verb}:{USA}:{EUROPE}" for verb in ("bandwidth", "cut"))
        self.assertEqual(ids(self.helper), [hole.id, slow, cut])
        self.helper.request("DELETE", f"{proxy}/toxics/fault%20{hole.id}")
        self.helper.request("DELETE", f"/v1/faults/{slow}")
        self.assertEqual((ids(self.helper), self.helper.request("GET", f"{proxy}/toxics")), ([cut], []))
        self.helper.fault("replication.pause", region=THIRD)
        self.helper.request("POST", "/reset")
        self.assertEqual((ids(self.helper), self.cut()), ([], set()))

    def test_api_faults_differ_by_their_scope(self):
        self.helper.fault("api.error", region=USA, operations=["Scan"])
        for operation in "Query", "Scan":
            self.cluster.command("api", "fail", USA, "--operations", operation)
        name = f"command:api.error:{USA}"
        self.assertEqual(ids(self.helper)[1:], [name, f"{name}:2"])
        self.cluster.command("api", "heal", USA, "--operations", "Scan")
        self.assertEqual(ids(self.helper), [name])
        self.cluster.command("fault", "end", name)
        self.assertNotIn("api_faults", self.region())

    def test_a_disabled_key_is_listed_and_outlasts_healing(self):
        self.client().create("vault", SSESpecification={"SSEType": "KMS", "KMSMasterKeyId": "alias/vault"})
        self.cluster.command("kms", "disable", USA, "vault")
        name, = wait_until("it is listed", lambda: ids(self.helper))
        self.cluster.command("heal")
        self.cluster.command("fault", "end", name, status=1)
        self.helper.fault("kms.disable", region=USA, table="vault")
        self.assertEqual(len(ids(self.helper)), 2)
        self.cluster.command("kms", "enable", USA, "vault")
        wait_until("both have ended", lambda: not ids(self.helper))
        self.client().put("vault", pk="a")

    def test_commands_meet_no_limit_of_verbs(self):
        names = (*REGIONS, "us-east-2", "us-west-1", "us-west-2", "eu-west-2", "eu-west-3", "eu-central-1")
        with Cluster(names, options=("--durability", "os")) as cluster:
            helper = tidemark.attach(cluster.control)
            for name in names:
                for other in set(names) - {name}:
                    helper.cut(name, other)
            helper.kill(names[-1])
            self.assertEqual(len(set(ids(helper))), 9 * 8 + 1)
            cluster.command("fault", "link.cut", f"from={USA}", f"to={EUROPE}", status=1)
            cluster.command("heal")
            self.assertEqual((ids(helper), {link["state"] for link in helper.request("GET", "/v1/links")}),
                             ([], {"up"}))


if __name__ == "__main__":
    main()
