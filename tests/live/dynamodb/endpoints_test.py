#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The Regions' endpoints: whom they serve, and how connecting to them fails."""

import json
import socket
import subprocess
import unittest

from lib.cluster import DEADLINE, EUROPE, TIDEMARK, USA, Client, Cluster, ClusterTest, free_ports, main


def connect(port, host="127.0.0.1"):
    try:
        socket.create_connection((host, port), 0.3).close()
    except ConnectionRefusedError:
        return "refused"
    except TimeoutError:
        return "dropped"
    return "accepted"


class Endpoints(ClusterTest):
    regions = USA, EUROPE

    def setUp(self):
        self.addCleanup(self.cluster.command, "reset")
        self.port = self.cluster.endpoint_port(USA)

    def block(self, how):
        self.cluster.command("fault", "client.block", f"region={USA}", f"how={how}")

    def test_it_serves_only_its_region(self):
        Client(USA, self.port).create("orders")
        self.refused("InvalidSignatureException", USA, Client(EUROPE, self.port).call, "ListTables")
        europe = Client(EUROPE, self.cluster.endpoint_port(EUROPE))
        self.assertEqual(europe.call("ListTables")["TableNames"], [])
        self.assertIn(f"127.0.0.1:{self.port}", self.cluster.command("status"))
        variables = json.loads(Client(None, self.cluster.control_port).http("GET", "/v1/environment")[2])["variables"]
        self.assertEqual(variables["TIDEMARK_ENDPOINT_US_EAST_1"], f"http://127.0.0.1:{self.port}")

    def test_each_block_has_its_effect_there_alone(self):
        ports = self.port, self.cluster.endpoint_port(EUROPE), self.cluster.front
        for how, effect in {"refuse": "refused", "cut": "refused", "blackhole": "dropped", "reset": "accepted"}.items():
            self.block(how)
            self.assertEqual(list(map(connect, ports)), [effect, "accepted", "accepted"], how)
            self.cluster.command("heal")
            self.assertEqual(connect(self.port), "accepted", how)

    def test_a_refusal_spares_open_connections(self):
        usa = Client(USA, self.port)
        before = usa.call("ListTables")
        self.block("refuse")
        self.assertEqual(usa.call("ListTables"), before)

    def test_a_dead_region_refuses_until_it_serves(self):
        for remedy in ("region", "restart", USA), ("reset",):
            self.cluster.command("region", "kill", USA)
            self.assertEqual(connect(self.port), "refused")
            self.cluster.command(*remedy)
            self.assertEqual(Client(USA, self.port).call("ListTables")["TableNames"], [])

    def test_a_reset_ends_a_block(self):
        self.block("blackhole")
        self.cluster.command("reset")
        self.assertEqual(connect(self.port), "accepted")


class Ports(unittest.TestCase):
    def test_fixed_ports_also_for_a_region_on_demand(self):
        first = free_ports(2)
        with Cluster([USA], options=["--endpoint-port", str(first)]) as cluster:
            cluster.client(EUROPE, through_door=True).call("ListTables")
            self.assertEqual([cluster.endpoint_port(region) for region in (USA, EUROPE)], [first, first + 1])
            Client(EUROPE, first + 1).create("orders")
            for port, reason in ("0", "in use"), (str(first - 1), "overlap"):
                second = subprocess.run([TIDEMARK, "up", "--port", port, "--control", "127.0.0.1:0", "--endpoint-port",
                                         str(first)], capture_output=True, text=True, timeout=DEADLINE, check=False)
                self.assertRegex(second.stderr, f"{reason}.*another --endpoint-port")


if __name__ == "__main__":
    main()
