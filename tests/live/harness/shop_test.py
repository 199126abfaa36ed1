#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The shop of chaos/run/example, used as its README says: a day without faults, after which the books
are right; its parts one by one; and a day on which it loses its home Region."""

import glob
import os
import re
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

from lib import notes
from lib.cluster import BUILD, DEADLINE, EUROPE, JAPAN, REGIONS, ROOT, TIDEMARK, USA, ClusterTest, main, wait_until

EXAMPLE = os.path.join("chaos", "run", "example")
DAY = os.path.join(EXAMPLE, "shop", "day.py")
os.environ.update(AWS_ACCESS_KEY_ID="any", AWS_SECRET_ACCESS_KEY="any", PYTHONDONTWRITEBYTECODE="1")
try:
    sys.path.insert(0, os.path.join(ROOT, EXAMPLE, "shop"))
    import boto3  # noqa: F401
    import sales
    import service
except ImportError:
    boto3 = None


@unittest.skipUnless(boto3, "boto3 is not installed (python3-boto3)")
class Shop(ClusterTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        os.environ["AWS_ENDPOINT_URL_DYNAMODB"] = cls.cluster.endpoint()
        cls.day = subprocess.run(["/usr/bin/python3", DAY, *REGIONS, "--seconds", "5"], cwd=ROOT, text=True,
                                 capture_output=True, timeout=5 * DEADLINE, check=False)

    def test_the_books_are_right(self):
        self.assertEqual(self.day.returncode, 0, self.day.stdout + self.day.stderr)
        self.assertRegex(self.day.stdout, r"^[1-9]\d* orders promised: \d+ in us-east-1\n")
        self.assertIn("\n0 promised orders are lost\n", self.day.stdout)
        self.assertNotIn("unaccounted", self.day.stdout)
        self.assertEqual(len(re.findall(r"^\w+: \d+ sold, \d+ left$", self.day.stdout, re.M)), 3)

    def test_carts_expire_everywhere(self):
        for region in REGIONS:
            wait_until(f"no cart is left in {region}", lambda: not self.client(region).scan(
                "shop", FilterExpression="sk = :c", ExpressionAttributeValues={":c": {"S": "CART"}}))

    def test_another_reader_counts_nothing_twice(self):
        report = sales.Report(JAPAN)
        before = report.sold()
        report.catch_up()
        self.assertEqual(report.sold(), before)
        self.assertGreater(sum(before.values()), 0)

    def test_orders(self):
        home, abroad = service.Shop([USA]), service.Shop([EUROPE])
        home.stock("kettle", 3)
        home.fill_cart("eve", {"kettle": 2})
        home.order("eve", "e-1", warehouse="rome")
        home.order("eve", "e-1", warehouse="rome")  # again, as after an answer that was lost
        self.assertRaises(service.CartIsEmpty, home.order, "eve", "e-2")
        home.fill_cart("eve", {"kettle": 2})
        self.assertRaises(service.SoldOut, home.order, "eve", "e-2")
        self.assertEqual([order["lines"] for order in home.orders_of("eve")], [{"kettle": 2}])
        found = wait_until("the other Region finds the order by its number", lambda: abroad.find("e-1"))
        self.assertEqual(found["pk"], "CUSTOMER#eve")
        waiting = wait_until("the other Region's warehouse sees it", lambda: abroad.to_send("rome"))
        self.assertEqual([abroad.send(waiting[0]), abroad.send(waiting[0])], [True, False])
        wait_until("no order waits any more", lambda: not home.to_send("rome"))
        impatient = service.Shop([USA], cart_seconds=-1)
        impatient.fill_cart("kim", {"kettle": 1})
        self.assertRaises(service.CartIsEmpty, impatient.order, "kim", "k-1")

    def test_orders_of_one_article_wait_for_each_other(self):
        shops = [service.Shop([USA]) for _ in range(4)]
        shops[0].stock("vase", 4)
        for number, shop in enumerate(shops):
            shop.fill_cart(f"guest-{number}", {"vase": 1})
        self.cluster.command("transaction", "hold", USA, "200")
        self.addCleanup(self.cluster.command, "transaction", "hold", USA, "0")
        with ThreadPoolExecutor() as threads:
            list(threads.map(lambda number: shops[number].order(f"guest-{number}", f"v-{number}"), range(4)))
        self.assertEqual(self.client(USA).get("shop", pk="ARTICLE#vase", sk="STOCK")["in_stock"], {"N": "0"})


@unittest.skipUnless(boto3, "boto3 is not installed (python3-boto3)")
class HomeRegionLost(unittest.TestCase):
    def test_scenario(self):
        with tempfile.TemporaryDirectory() as place:
            done = subprocess.run(
                [TIDEMARK, "chaos", "run", os.path.join(EXAMPLE, "shop.yaml"), "--out", place], cwd=ROOT, text=True,
                capture_output=True, timeout=5 * DEADLINE, check=False,
                env={**os.environ, "PATH": f"{os.path.abspath(BUILD)}:/usr/bin:{os.environ['PATH']}"})
            logs = "".join(open(path, errors="replace").read() for path in glob.glob(place + "/exec.log"))
            told = done.stdout + done.stderr + logs
            self.assertEqual(done.returncode, 0, told)
            report = notes.of_run(place)
        self.assertIsInstance(notes.one(report, "lost")["count"], int)
        self.assertRegex(told, r"orders promised: [1-9]\d* in us-east-1, [1-9]\d* in eu-west-1\n")
        self.assertRegex(told, r"\n\d+ promised orders are lost\n")
        notes.one(report, "converged")  # though the report is a table of one Region alone


if __name__ == "__main__":
    main()
