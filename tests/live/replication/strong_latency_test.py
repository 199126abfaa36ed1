#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""What a strong table's promises cost on slow links, and how long it is without a leader.

As a test, it holds to facts that no busy machine can turn: a strong answer takes at least a round trip, an
eventual read overtakes it, a round trip may be longer than an election, and after a leader's death the others
serve. With --measure it prints the figures:
the p50 of writes, strong reads and eventual reads in each Region beside the round trip to the leader (at the
leader: to its nearest member), for several delays; and the longest time without writes over 20 leaders killed."""

import collections
import statistics
import sys
import threading
import time

from lib.cluster import EUROPE, JAPAN, REGIONS, USA, ApiError, Client, ClusterTest, Unknown, item, main, wait_until
from lib.strong_check import groups_of, wait_full

DELAY_MS = 150
LONG_DELAY_MS = 300  # a round trip is longer than mrsc.election-ms
SAMPLES, KILLS = 100, 20


class Latency(ClusterTest):
    def delay(self, a, b, delay_ms):
        for pair in ((a, b), (b, a)):
            self.cluster.command("link", "delay", *pair, str(delay_ms))
            if not delay_ms:
                self.cluster.heal(*pair)

    def delay_all(self, delays):
        for (a, b), delay_ms in delays.items():
            self.delay(a, b, delay_ms)
            self.addCleanup(self.delay, a, b, 0)

    def leaders(self):
        """Of each partition, as the members agree on it."""
        def agreed():
            told = collections.defaultdict(set)
            for group in groups_of(self.cluster, self.table):
                told[group["partition"]].add(group["leader"])
            if not told or any(len(leaders) > 1 or None in leaders for leaders in told.values()):
                raise AssertionError(f"leaders: {dict(told)}")
            return {partition: next(iter(leaders)) for partition, leaders in told.items()}
        return wait_until("one leader each", agreed)

    def keys_by_partition(self):
        """A key of each partition: its log is the one that a write makes longer."""
        last = lambda: {g["partition"]: g["last"] for g in groups_of(self.cluster, self.table, self.leaders()[0])}
        keys, number = {}, 0
        count = len(self.leaders())
        while len(keys) < count:
            number += 1
            before = last()
            self.client(USA).put(self.table, pk=f"k{number}", v=0)
            after = last()
            grown = [partition for partition in after if after[partition] > before[partition]]
            if len(grown) == 1:
                keys.setdefault(grown[0], f"k{number}")
        return keys

    def everywhere(self, delay_ms):
        """Sets every link's delay, and waits until all serve with it."""
        self.delay_all({(USA, EUROPE): delay_ms, (USA, JAPAN): delay_ms, (EUROPE, JAPAN): delay_ms})
        for region in REGIONS:
            wait_until(f"{region} serves at {delay_ms} ms", lambda: self.tried(self.client(region), "k"))

    def test_eventual_reads_wait_for_no_link(self):
        self.cluster.make_strong(self.table)
        self.everywhere(DELAY_MS)
        for region in REGIONS:
            took = {}

            def strong(operation):
                client, started = Client(region, self.cluster.port(region)), time.monotonic()
                operation(client)
                took[operation] = time.monotonic() - started
                client.close()
            for operation in (lambda client: client.get(self.table, pk="k"),
                              lambda client: client.put(self.table, pk="k", v=2)):
                thread = threading.Thread(target=strong, args=(operation,))
                thread.start()
                found = self.client(region).call("GetItem", TableName=self.table, Key=item(pk="k"))
                overtook = operation not in took
                thread.join()
                self.assertIn("Item", found)
                self.assertTrue(overtook, f"{region}: an eventual read waits as a strong one does")
            self.assertEqual(len(took), 2)
            self.assertGreaterEqual(min(took.values()), 2 * DELAY_MS / 1000 * 0.99,
                                    f"{region} answers without asking anyone")

    def test_a_round_trip_longer_than_an_election(self):
        self.cluster.make_strong(self.table)
        self.everywhere(LONG_DELAY_MS)

    def test_the_creator_leads_at_first(self):
        def leaders_of_a_new_table(number):
            """Regions that are held up for an election's time elect by chance."""
            table = f"{self.table}{number}"
            self.cluster.make_strong(table, REGIONS[::-1])
            return {group["leader"] for group in groups_of(self.cluster, table)}
        self.assertIn({REGIONS[-1]}, map(leaders_of_a_new_table, range(3)))

    def test_others_serve_when_the_leader_dies(self):
        self.kill_leaders(2)

    def kill_leaders(self, kills):
        """The longest time from a leader's death to a write that succeeds, over Regions and partitions."""
        self.cluster.make_strong(self.table)
        keys, longest = self.keys_by_partition(), []
        for _ in range(kills):
            leads = collections.Counter(self.leaders().values())
            victim = leads.most_common(1)[0][0]
            gaps, threads = {}, []
            self.cluster.command("region", "kill", victim)
            killed = time.monotonic()

            def write(region, partition):
                client = Client(region, self.cluster.port(region))
                wait_until(f"{region} writes", lambda: self.tried(client, keys[partition]))
                gaps[region, partition] = time.monotonic() - killed
                client.close()
            for region in REGIONS:
                if region != victim:
                    threads += [threading.Thread(target=write, args=(region, p)) for p in keys]
            for thread in threads:
                thread.start()
            for thread in threads:
                thread.join()
            self.assertEqual(len(gaps), len(threads))
            longest.append((max(gaps.values()), victim, leads[victim]))
            self.cluster.command("region", "restart", victim)
            wait_until(f"{victim} serves", lambda: self.client(victim).get(self.table, pk=keys[0]))
            wait_full(self.cluster, self.table, victim)
        return longest

    def tried(self, client, key):
        """Whether a write succeeds. A caller repeats it as an SDK would, but that it does not wait."""
        try:
            client.put(self.table, pk=key, v=1)
            return True
        except ApiError as error:
            if error.status < 500 and error.type != "ReplicatedWriteConflictException":
                raise
        except Unknown:
            pass
        return False


class Measured(Latency):
    """What --measure runs."""

    def p50_ms(self, operation):
        times = []
        for _ in range(SAMPLES):
            started = time.perf_counter()
            operation()
            times.append(time.perf_counter() - started)
        return statistics.median(times) * 1000

    def measure(self, delays):
        self.cluster.make_strong(self.table)
        keys = self.keys_by_partition()
        self.delay_all({pair: delay_ms for pair, delay_ms in delays.items() if delay_ms})
        leaders = self.leaders()
        print("\n  one way, ms: " + ", ".join(f"{a} - {b} {d}" for (a, b), d in delays.items()))
        print(f"  {'origin':16}{'leader':16}{'round trip':>11}{'write p50':>11}{'strong p50':>11}{'eventual p50':>13}")
        between = lambda a, b: delays.get((a, b), delays.get((b, a)))
        worst = 0
        for region in REGIONS:
            client, key = self.client(region), keys[0]
            leader = leaders[0]
            trip = 2 * (between(region, leader) if region != leader else
                        min(between(region, other) for other in REGIONS if other != region))
            client.put(self.table, pk=key, v=1)
            numbers = iter(range(1 << 30))
            write = self.p50_ms(lambda: client.put(self.table, pk=key, v=next(numbers)))
            strong = self.p50_ms(lambda: client.get(self.table, pk=key))
            eventual = self.p50_ms(lambda: client.call("GetItem", TableName=self.table, Key=item(pk=key)))
            print(f"  {region:16}{leader:16}{trip:>11}{write:>11.2f}{strong:>11.2f}{eventual:>13.2f}", flush=True)
            worst = max(worst, write - trip, strong - trip)
        self.assertEqual(self.leaders(), leaders, "the leader has moved meanwhile: measure again")
        print(f"  at most {worst:.2f} ms beyond the round trip; asked for: 2", flush=True)

    def test_no_delay(self):
        self.measure({(USA, EUROPE): 0, (EUROPE, JAPAN): 0, (USA, JAPAN): 0})

    def test_20_ms(self):
        self.measure({(USA, EUROPE): 20, (EUROPE, JAPAN): 20, (USA, JAPAN): 20})

    def test_as_on_a_map(self):
        self.measure({(USA, EUROPE): 35, (EUROPE, JAPAN): 110, (USA, JAPAN): 75})

    def test_leaders_killed(self):
        gaps = self.kill_leaders(KILLS)
        print(f"\n  {len(gaps)} leaders killed: writes again in all Regions and partitions after "
              f"{statistics.median(g[0] for g in gaps):.2f} s at the median, {max(gaps)[0]:.2f} s at most "
              "(asked for: 2)", flush=True)

    test_eventual_reads_wait_for_no_link = None
    test_a_round_trip_longer_than_an_election = None
    test_the_creator_leads_at_first = None
    test_others_serve_when_the_leader_dies = None


if __name__ == "__main__":
    if "--measure" in sys.argv:
        sys.argv[sys.argv.index("--measure")] = "Measured"
    elif len(sys.argv) == 1:
        sys.argv.append("Latency")
    main()
