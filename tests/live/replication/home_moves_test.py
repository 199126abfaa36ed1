#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`tidemark home move` on real clusters. The clients' own notes judge late rows, conflicts and counters.

TIDEMARK_SEED is the first seed of the runs with faults, and TIDEMARK_MOVE_SEEDS their number."""

import concurrent.futures
import contextlib
import http.client
import json
import os
import random
import shutil
import subprocess
import tempfile
import threading

from lib import notes
from lib.cluster import EUROPE, JAPAN, REGIONS, USA, ApiError, Cluster, ClusterTest, Unknown, item, main, wait_until
from lib.control import control
from lib.homes import SEED, counts

SEEDS = int(os.environ.get("TIDEMARK_MOVE_SEEDS", "2"))
HOUR_MS = 3600000


class Load:
    """Clients that count items up by optimistic locking. Each write also adds its name to the item's `trail`.

    The trail is the lock, because two Regions may reach the same count by different writes."""

    def __init__(self, cluster, table, route):
        self.cluster, self.table, self.route = cluster, table, route
        self.acknowledged, self.unknown, self.fenced = set(), set(), []
        self.stop = threading.Event()

    def write(self, client, key, name):
        old = client.get(self.table, pk=key) or item(n=0, trail="")
        or_new = "" if old["trail"]["S"] else " OR attribute_not_exists(n)"
        try:
            client.call("PutItem", TableName=self.table, ExpressionAttributeValues={":old": old["trail"]},
                        Item=item(pk=key, n=int(old["n"]["N"]) + 1, trail=f"{old['trail']['S']} {name}"),
                        ConditionExpression="trail = :old" + or_new)
            self.acknowledged.add(name)
        except ApiError as error:
            if "moving home" in str(error):
                self.fenced.append(name)
            elif error.status == 500 and "Nothing was written" not in str(error):
                self.unknown.add(name)
        except Unknown:
            self.unknown.add(name)

    def run(self, number):
        draw, sent = random.Random(number), 0
        while not self.stop.wait(0.003):
            sent += 1
            with contextlib.suppress(ApiError, Unknown):
                self.write(self.cluster.client(self.route(draw)), f"k{draw.randrange(4)}", f"{number}.{sent}")

    @contextlib.contextmanager
    def running(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            clients = [pool.submit(self.run, number) for number in range(3)]
            try:
                yield self
            finally:
                self.stop.set()
            for client in clients:
                client.result()

    def go_on(self, writes=4):
        goal = len(self.acknowledged) + writes
        wait_until("further writes", lambda: len(self.acknowledged) >= goal, poll=0.005)


def trails(items):
    return {name for one in items for name in one["trail"]["S"].split()}


class Moves(ClusterTest):
    def post(self, path, status=200, **body):
        return control(self.cluster, "POST", path, body or None, status)

    def rules(self, *rules, status=200, **more):
        return control(self.cluster, "PUT", f"homes/{self.table}", {"rules": rules, **more}, status)

    def prepare(self, *rules, regions=(USA, EUROPE), **more):
        self.rules(*rules, **more)
        self.cluster.make_global(self.table, regions)

    def move(self, to, status=200, **more):
        return self.post(f"homes/{self.table}/move", status, to=to, **more)

    def command(self, *options, status=0):
        return self.cluster.command("home", "move", self.table, *options, status=status)

    def shown(self):
        return control(self.cluster, "GET", f"homes/{self.table}")["tables"][0]

    def late(self):
        return control(self.cluster, "GET", f"strays/late?table={self.table}")["late"]

    def conflicts(self):
        return [row for row in control(self.cluster, "GET", "conflicts") if row["table"] == self.table]

    def put(self, region, pk="a", **attributes):
        self.client(region).put(self.table, pk=pk, **attributes)

    def home_of(self, pk, **attributes):
        headers = self.client().raw("PutItem", {"TableName": self.table, "Item": item(pk=pk, **attributes)})[1]
        return headers.get("x-tidemark-stray", f"home={USA}").split(",")[0].removeprefix("home=")

    def begin_move(self, to, state="draining"):
        """Gives the connection on which the answer will come."""
        connection = http.client.HTTPConnection("127.0.0.1", self.cluster.control_port)
        self.addCleanup(connection.close)
        connection.request("POST", f"/v1/homes/{self.table}/move", json.dumps({"to": to, "wait_ms": HOUR_MS}))
        wait_until(state, lambda: state in [move["state"] for move in self.shown()["moves"]])
        return connection

    def test_every_kind_of_rule_moves(self):
        self.prepare(f"pk=T1:{EUROPE}", "pk=U#{region}#*", "owner={region}", EUROPE, regions=REGIONS, settle_ms=0)

        def homes():
            return [self.home_of("T1"), self.home_of(f"U#{EUROPE}#1"), self.home_of(f"U#{USA}#1"),
                    self.home_of("o", owner=EUROPE), self.home_of("other")]
        self.assertRegex(self.command("--to", JAPAN, "--from", EUROPE, "--only", "pk=U#*"),
                         rf'home moved from {EUROPE} to {JAPAN} for "pk=U#\*", version 2. Drained 0 writes in \d+ ms')
        self.assertEqual(control(self.cluster, "GET", "events")["events"][-1]["command"],
                         f"tidemark home move {self.table} --to {JAPAN} --from {EUROPE} --only 'pk=U#*'")
        self.assertEqual(homes(), [EUROPE, JAPAN, USA, EUROPE, EUROPE])
        self.move(USA, **{"from": EUROPE})
        self.assertEqual(homes(), [USA, JAPAN, USA, USA, USA])
        self.assertIn(f"from {EUROPE} to {USA}, version 3, moved at", self.cluster.command("home", self.table))
        for to in (JAPAN, EUROPE) * 11:
            self.move(to, now=True)
        self.assertEqual((homes(), self.shown()["version"]), ([EUROPE] * 5, 25))
        self.assertLess(len(self.shown()["moves"]), 20)
        self.rules(*self.shown()["rules"], settle_ms=0)
        self.assertEqual((homes(), self.shown()["moves"]), ([EUROPE, EUROPE, USA, EUROPE, EUROPE], []))

    def test_rules_may_bring_moves(self):
        self.prepare(USA, moves=[{"to": EUROPE, "only": "pk=e*"}])
        self.assertEqual([self.home_of("e"), self.home_of("u")], [EUROPE, USA])
        self.rules(USA, moves=[{"to": "us-west-2"}], status=400)

    def test_what_cannot_move(self):
        self.assertIn("no home rules", self.move(USA)["reason"])
        self.prepare(EUROPE)
        self.assertIn("has no replica", self.move(JAPAN, now=True)["reason"])
        self.assertIn("no item has its home outside", self.move(EUROPE)["reason"])
        for body in ({"to": "mars"}, {"to": "us-west-2"}, {"from": USA}, {"from": 1}, {"only": "pk={region}"},
                     {"only": ""}, {"wait_ms": -1}, {"wait_ms": HOUR_MS + 1}, {"now": 1}, {"version": 7}):
            self.move(**{"to": USA, **body}, status=400)
        control(self.cluster, "GET", f"homes/{self.table}/move", status=405)
        self.command("--to", USA, "--wait", "soon", status=2)
        self.assertEqual((self.shown()["version"], self.shown()["moves"]), (1, []))
        self.client(JAPAN).create(self.table)
        self.put(JAPAN)
        self.assertIn("1 with no rule or no replica in their home", self.cluster.command("home", self.table))
        for to in JAPAN, EUROPE:
            self.assertIn("hold separate tables", self.command("--to", to, status=1))
            self.assertIsNone(self.move(to, now=True)["pending"])

    def test_late_rows_and_conflicts_after_a_cut(self):
        self.prepare(EUROPE, settle_ms=HOUR_MS)
        self.put(EUROPE, "m-gone")
        self.cluster.wait_converged(self.table, (USA, EUROPE))
        self.post(f"regions/{EUROPE}/isolate")
        for key, n in (("m-kept", 1), ("m-kept", 2), ("m-both", 3), ("stays", 4)):
            self.put(EUROPE, key, n=n)
        self.client(EUROPE).delete(self.table, pk="m-gone")
        self.assertIn(f"5 writes of {EUROPE} are not in {USA}", self.command("--to", USA, "--wait", "20ms", status=1))
        self.assertEqual(self.move(USA, only="pk=m-*", now=True)["pending"], 5)
        self.put(USA, "m-both", n=5)
        self.put(EUROPE, "m-after", n=6)
        self.post(f"regions/{EUROPE}/rejoin")
        self.cluster.wait_converged(self.table, (USA, EUROPE))
        (conflict,) = self.conflicts()
        self.assertEqual(conflict["loser"]["item"], item(pk="m-both", n=3))
        told = self.cluster.command("strays", self.table, "--json")
        self.assertCountEqual([(row["key"]["pk"]["S"], row["outcome"], [one["new"]["N"] for one in row["changed"]],
                                row["lost_to"]) for row in told["late"]],
                              [("m-kept", "written", ["1"], None), ("m-kept", "written", ["2"], None),
                               ("m-both", "written", [], conflict["winner"]["version"]),
                               ("m-gone", "deleted", [], None)])
        self.assertEqual((counts(told), told["failover"]), ({"home": 7, "settling": 1}, []))
        self.assertRegex(self.cluster.command("strays", self.table),
                         f'(?s)late from an old home:.*"m-both"}}  home {USA}, written in {EUROPE}, overwritten by')

    def test_a_paused_and_a_dead_old_home(self):
        self.rules(EUROPE)
        self.cluster.make_global(self.table, (USA, EUROPE), sort=True)
        self.post(f"links/{EUROPE}/{USA}/cut")
        self.put(EUROPE, "be\0fore", sk="1")
        self.post(f"regions/{EUROPE}/pause")
        self.assertIn(f"{EUROPE} is paused", self.move(USA, wait_ms=10)["reason"])
        waiting = self.begin_move(USA, "waiting")
        self.post(f"regions/{EUROPE}/kill")
        self.assertIn(f"{EUROPE} is dead", json.load(waiting.getresponse())["reason"])
        self.assertIsNone(self.move(USA, now=True)["pending"])
        self.assertIn("the new home must be running", self.move(EUROPE, now=True)["reason"])
        self.post(f"regions/{EUROPE}/restart")
        self.put(EUROPE, "after", sk="2")
        self.post(f"links/{EUROPE}/{USA}/heal")
        self.cluster.wait_converged(self.table, (USA, EUROPE))
        self.assertEqual([row["key"] for row in self.late()], [item(pk="be\0fore", sk="1")])

    def test_in_mode_observe_writes_during_the_drain_come_late(self):
        self.prepare(EUROPE, regions=REGIONS)
        self.post(f"links/{EUROPE}/{JAPAN}/cut")
        self.put(EUROPE, "drained")
        wait_until("its arrival", lambda: self.client(USA).get(self.table, pk="drained"))
        self.post(f"links/{EUROPE}/{USA}/cut")
        moving = self.begin_move(USA)
        self.put(EUROPE, "during")
        self.post(f"links/{EUROPE}/{JAPAN}/heal")
        self.assertEqual(json.load(moving.getresponse())["state"], "moved")
        self.post(f"links/{EUROPE}/{USA}/heal")
        self.cluster.wait_converged(self.table)
        self.assertEqual([row["key"] for row in self.late()], [item(pk="during")])

    def test_a_wiped_and_a_forgotten_home(self):
        self.cluster = self.enterContext(Cluster())
        self.addCleanup(delattr, self, "cluster")
        self.prepare(EUROPE, regions=REGIONS)
        for key in range(20):
            self.put(EUROPE, str(key))
        self.move(USA)
        self.post(f"regions/{USA}/kill")
        shutil.rmtree(os.path.join(self.cluster.data, "regions", USA))
        self.post(f"regions/{USA}/restart")
        self.assertEqual((len(self.cluster.wait_converged(self.table)), self.late()), (20, []))
        self.post(f"regions/{USA}/kill")
        self.assertIn(f"tidemark region forget {USA}", self.move(JAPAN)["reason"])
        self.post(f"regions/{USA}/forget")
        self.put(JAPAN)
        self.assertEqual(control(self.cluster, "GET", "strays")["failover_writes"], 1)
        self.cluster.command("home", "other", USA)
        self.assertIn(f"still name {USA}: other.", self.command("--to", JAPAN))

    def raise_fence(self):
        self.post(f"links/{EUROPE}/{USA}/cut")
        self.put(EUROPE)
        moving = self.begin_move(USA)
        for region in (EUROPE, USA):
            self.assertRaisesRegex(ApiError, "is moving home", self.put, region)
        return moving

    def test_the_fence_ends_with_its_client_and_with_the_cluster(self):
        self.cluster = self.enterContext(Cluster((USA, EUROPE), data=self.enterContext(tempfile.TemporaryDirectory())))
        self.addCleanup(delattr, self, "cluster")
        self.prepare(USA, mode="reject")
        self.move(EUROPE)
        moving = self.raise_fence()
        for answer in (self.move(USA, status=409), self.rules(USA, status=409)):
            self.assertIn(f"from {EUROPE} to {USA}, version 3, draining", answer["error"])
        told = control(self.cluster, "GET", "live-report?format=json")
        self.assertRegex(notes.one(told, "home_moved")["event"], rf"^{self.table}: home moved .*{EUROPE}, ")
        self.assertIn(f"table {self.table} ", notes.one(told, "cluster_event", event_kind="moving")["event"])
        drill = json.loads(subprocess.check_output([self.cluster.program, "drill", "--control", self.cluster.control,
                                                    "--lose", EUROPE, "--for", "1s", "--print", "--", "true"]))
        self.assertEqual(drill["homes"][self.table]["moves"], [{"from": USA, "to": EUROPE}])
        moving.close()
        wait_until("the end of the move", lambda: len(self.shown()["moves"]) == 1)
        self.raise_fence()
        self.cluster.kill()
        self.cluster = self.enterContext(Cluster((USA, EUROPE), data=self.cluster.data))
        self.refused("HomeRegionException", EUROPE, self.put, USA)
        moving = self.raise_fence()
        self.cluster.stop()
        self.assertIn("stopping", json.load(moving.getresponse())["reason"])

    def test_a_fenced_move_under_load_loses_nothing(self):
        self.cluster.make_global(self.table)
        for mode in ("reject", "forward"):
            self.rules(EUROPE, mode=mode)
            self.post(f"links/{EUROPE}/{USA}/delay", delay_ms=30)
            refused = 0
            with Load(self.cluster, self.table, lambda draw: draw.choice(REGIONS)).running() as load:
                for to in (USA, JAPAN, EUROPE):
                    load.go_on(10)
                    refused += self.move(to)["refused"]
                load.go_on()
            items = self.cluster.wait_converged(self.table)
            self.assertEqual(trails(items) - load.unknown, load.acknowledged)
            self.assertEqual(sum(int(one["n"]["N"]) for one in items), len(trails(items)))
            self.assertEqual((self.conflicts(), self.late()), ([], []))
            self.assertIn(refused - len(load.fenced), range(len(load.unknown) + 1))
            print(f"{mode}: {len(load.acknowledged)} writes, {len(load.fenced)} fenced, {len(load.unknown)} unknown")
            for one in items:
                self.client(EUROPE).delete(self.table, pk=one["pk"])
            self.cluster.wait_converged(self.table)

    def play(self, draw, regions):
        """Three moves, each with a fault that begins before it or while it is under way."""
        home, moved = EUROPE, 0
        self.prepare(home, regions=regions, mode=draw.choice(["observe", "reject", "forward"]))
        load = Load(self.cluster, self.table, lambda own: home if own.random() < 0.8 else own.choice(regions))
        with load.running(), concurrent.futures.ThreadPoolExecutor() as pool:
            for _ in range(3):
                to = draw.choice([region for region in regions if region != home])
                region = f"regions/{draw.choice([home, *regions])}"
                place, fault, cure = draw.choice([(region, "kill", "restart"), (region, "pause", "resume"),
                                                  (region, "isolate", "rejoin"), (f"links/{home}/{to}", "cut", "heal")])
                self.post(f"links/{home}/{to}/delay", delay_ms=draw.choice([1, 20]))
                load.go_on()
                begun = pool.submit(self.post, f"{place}/{fault}")
                if draw.random() < 0.5 or fault == "pause":  # a question to a paused Region waits for seconds
                    begun.result()
                if self.move(to, wait_ms=60, now=draw.random() < 0.5)["state"] == "moved":
                    home, moved = to, moved + 1
                begun.result()
                load.stop.wait(0.03)
                self.post(f"{place}/{cure}")
            load.go_on()
        return load, moved

    def test_under_faults_the_ledger_names_each_lost_write(self):
        for seed in range(SEED, SEED + SEEDS):
            if (seed - SEED) % 10 == 9:  # the tables and rows of earlier seeds slow each question down
                self.tearDownClass()
                self.setUpClass()
            self.table = f"faults-{seed}"
            regions = REGIONS if seed % 2 else (USA, EUROPE)
            load, moved = self.play(random.Random(seed), regions)
            kept = trails(self.cluster.wait_converged(self.table, regions))
            rows, lost = self.conflicts(), load.acknowledged - kept
            missing = {row["loser"]["item"]["trail"]["S"].split()[-1]: row["missing"] for row in rows}
            rowless, misjudged = lost - set(missing), {name for name in missing if missing[name] == (name in kept)}
            print(f"seed {seed}: {moved} moves, {len(load.acknowledged)} writes, {len(self.late())} late, "
                  f"{len(lost)} lost, {len(rowless)} without a row of their own, {len(misjudged)} misjudged")
            self.assertLessEqual(kept, load.acknowledged | load.unknown)
            self.assertEqual((rowless, misjudged), (set(), set()))


if __name__ == "__main__":
    main()
