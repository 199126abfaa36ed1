#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Home rules through wipes: the counts of a wiped store are kept, and a home does not serve until it is refilled.

TIDEMARK_WIPE_ROUNDS sets how often the home is wiped under load, for each delay of the link."""

import concurrent.futures
import json
import os
import pathlib
import tempfile
import threading
import unittest

from lib import engine
from lib.cluster import EUROPE, JAPAN, USA, ApiError, Client, Cluster, Unknown, item, main, wait_until
from lib.control import control
from lib.homes import counts, now_ms

ROUNDS = int(os.environ.get("TIDEMARK_WIPE_ROUNDS", "1"))
WRITERS = 3


class Wipes(unittest.TestCase):
    def start(self, *options):
        """Japan has no replica, and one table with rules never exists. Neither may end a refill, or prolong it."""
        self.data = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.cluster = self.enterContext(Cluster(data=str(self.data), options=options))
        self.cluster.make_global("orders", (USA, EUROPE))
        for table in "orders", "absent":
            control(self.cluster, "PUT", f"homes/{table}", {"rules": [f"pk=e*:{EUROPE}", USA], "settle_ms": 0})

    def europe(self, verb):
        control(self.cluster, "POST", f"regions/{EUROPE}/{verb}")

    def put(self, region, key):
        self.cluster.client(region, True).put("orders", pk=key)

    def told(self, query=""):
        return control(self.cluster, "GET", "strays?table=orders" + query)

    def expect(self, **wanted):
        told = self.told()
        self.assertEqual((counts(told), told["unknown"]), (wanted, []))
        return told

    def await_refill(self):
        wait_until("the home has its table", lambda: self.cluster.client(EUROPE).get("orders", pk="none") is None)


class Counts(Wipes):
    def test_counts_outlive_each_kind_of_wipe(self):
        self.start()
        cluster = self.cluster
        for count, downs in enumerate((["wipe"], ["kill", "wipe", "wipe"], ["pause", "wipe"]), 1):
            self.put(EUROPE, "e")
            for down in downs:
                self.europe(down)
            self.expect(home=count)
            self.assertEqual(control(cluster, "GET", "homes/orders")["tables"][0]["never_fitted"], [USA])
            self.assertEqual(control(cluster, "GET", "console/homes")["regions"][EUROPE], {"home": count})
            self.europe("restart")
            self.await_refill()
            self.expect(home=count)
        self.europe("kill")
        self.assertEqual(self.told()["unknown"], [{"region": EUROPE, "reason": "dead"}])
        self.europe("wipe")
        cluster.kill()
        cluster.start()
        self.expect(home=3)
        control(cluster, "POST", "strays/reset")
        self.expect()

    def test_strays_that_only_the_wiped_store_had_are_listed(self):
        self.start("--account", "111122223333")
        self.put(EUROPE, "copied")
        wait_until("it is copied", lambda: b"copied" in self.cluster.client(USA).http("GET", "/tidemark/strays")[2])
        self.europe("isolate")
        self.put(EUROPE, "u\0")
        keys = [f"e{number}" for number in range(1000)]
        for at in range(0, len(keys), 25):
            self.cluster.client(USA).call("BatchWriteItem", RequestItems={
                "orders": [{"PutRequest": {"Item": item(pk=key)}} for key in keys[at:at + 25]]})
        self.put(EUROPE, "last")
        self.europe("wipe")
        self.assertEqual(len(self.expect(stray=1003)["strays"]), 1000)
        rows = self.cluster.command("strays", "orders", "--json", status=1)["strays"]
        self.assertCountEqual([row["key"]["pk"]["S"] for row in rows], ["copied", "u\0", *keys, "last"])
        self.assertEqual(self.told(f"&since_ms={rows[-1]['at_ms'] + 1}")["strays"], [])
        self.assertEqual(control(self.cluster, "GET", "console/homes")["strays"][0]["id"], rows[-1]["id"])

    def test_counts_beyond_the_limit_are_lost(self):
        self.start()
        self.put(EUROPE, "e")
        self.europe("wipe")
        self.cluster.kill()
        path = self.data / "regions" / "homes.json"
        file = json.loads(path.read_text())
        file["tables"]["orders"]["wiped"] *= 63
        path.write_text(json.dumps(file))
        self.cluster.clients.__dict__.clear()
        self.cluster.start()
        for unknown in [], [{"region": EUROPE, "reason": "data lost"}]:
            self.await_refill()
            self.put(EUROPE, "e")
            self.europe("wipe")
            self.europe("restart")
            self.assertEqual((self.told()["home"], self.told()["unknown"]), (64, unknown))

    @engine.leveldb_only("it damages a file")
    def test_counts_of_a_store_that_cannot_be_read_are_lost(self):
        self.start()
        self.put(EUROPE, "e")
        self.europe("kill")
        (self.data / "regions" / EUROPE / "CURRENT").write_text("damaged")
        for verb in "wipe", "wipe", "restart":
            self.europe(verb)
        self.assertEqual(self.told()["unknown"], [{"region": EUROPE, "reason": "data lost"}])

    @engine.leveldb_only("with PostgreSQL these commands are refused during a wipe")
    def test_commands_may_come_while_the_store_is_read(self):
        self.start()
        for count, other in enumerate(("wipe", "restart"), 1):
            self.put(EUROPE, "e")
            with concurrent.futures.ThreadPoolExecutor() as pool:
                wipe = pool.submit(self.europe, "wipe")
                wait_until("the home is dead", lambda: wipe.done() or self.told()["unknown"], poll=0.001)
                self.europe(other)
                wipe.result()
            self.europe("restart")
            self.await_refill()
            self.expect(home=count)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            wipe = pool.submit(self.europe, "wipe")
            wait_until("the home is dead", lambda: wipe.done() or self.told()["unknown"], poll=0.001)
            control(self.cluster, "POST", "reset")
        self.expect()


class Refills(Wipes):
    def test_a_home_serves_once_it_is_refilled(self):
        self.start()
        self.cluster.cut_both(USA, EUROPE)
        for verb in "wipe", "restart", "restart":
            self.europe(verb)
        self.cluster.make_global("other", (JAPAN, EUROPE))
        self.put(USA, "e")
        self.assertTrue(self.expect(failover_writes=1)["failover"][0]["ongoing"])
        healed_ms = now_ms()
        self.cluster.heal_both(USA, EUROPE)
        self.assertGreater(wait_until("the outage is over", lambda: self.told()["failover"][0]["back_ms"]), healed_ms)
        self.put(EUROPE, "e")
        self.put(USA, "e")
        self.expect(home=1, failover_writes=1, stray=1)

    def test_the_outage_decides_while_a_replica_is_still_shown_as_creating(self):
        self.start()
        self.cluster.client(USA).call("UpdateTable", TableName="orders",
                                      ReplicaUpdates=[{"Create": {"RegionName": JAPAN}}])
        self.cluster.wait_members("orders", self.cluster.regions)
        for pair in (EUROPE, USA), (EUROPE, JAPAN), (USA, JAPAN):
            self.cluster.command("link", "delay", *pair, "200ms", "--both")
        self.europe("wipe")
        self.put(USA, "e")
        self.europe("restart")
        wait_until("the outage is over", lambda: self.told()["failover"][0]["back_ms"], poll=0.005)
        self.put(USA, "e")
        self.put(JAPAN, "e")
        self.expect(failover_writes=1, stray=2)

    def write_home_first(self, stop, places):
        clients = {region: Client(region, self.cluster.front) for region in (EUROPE, USA)}
        while not stop.wait(0.001):
            for region, client in clients.items():
                try:
                    client.put("orders", pk="e")
                except (ApiError, Unknown, OSError):
                    continue
                places.append(region)
                break
        for client in clients.values():
            client.close()

    def test_a_program_that_tries_its_home_first_has_no_strays(self):
        self.start()
        for delay in ["0"] * ROUNDS + ["200ms"] * ROUNDS:
            self.cluster.command("link", "delay", EUROPE, USA, delay, "--both")
            control(self.cluster, "POST", "strays/reset")
            stop, places = threading.Event(), []
            with concurrent.futures.ThreadPoolExecutor(WRITERS) as pool:
                writers = [pool.submit(self.write_home_first, stop, places) for _ in range(WRITERS)]
                try:
                    for region, verb in (EUROPE, "wipe"), (USA, "restart"), (EUROPE, None):
                        wait_until(f"writes go to {region}", lambda: places[-20:] == [region] * 20)
                        if verb:
                            self.europe(verb)
                finally:
                    stop.set()
            for writer in writers:
                writer.result()
            at_home = self.told()["home"]
            self.expect(home=at_home, failover_writes=places.count(USA))
            self.assertIn(at_home - places.count(EUROPE), range(WRITERS + 1))  # the kill may cut off responses


if __name__ == "__main__":
    main()
