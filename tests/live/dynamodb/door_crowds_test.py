#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Clients of the front door share one connection to a Region. None may suffer from another, and the journal must know
which requests have left. With an argument such as `give-up`, this file is the program of a run."""

import contextlib
import http.client
import json
import os
import re
import resource
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor

from lib import notes
from lib.cluster import DEADLINE, EUROPE, TIDEMARK, USA, Client, Cluster, authorization, item, main, wait_until
from lib.program_run import Run
from lib.raw_requests import PREFACE, frame, request, send

CROWD, HALF_CLOSED_MAX = 2000, 1024


def literal(text):
    """As in HPACK, for up to 254 bytes."""
    return bytes([len(text)] if len(text) < 127 else [127, len(text) - 127]) + text.encode()


def last(text):
    return text.replace(b"Host", b"Connection: close\r\nHost")


def status_of(connection):
    """None if the door has closed it."""
    with connection, http.client.HTTPResponse(connection) as answer, contextlib.suppress(ConnectionError):
        answer.begin()
        answer.read()
        return answer.status
    return None


def give_up(port):
    """Every third client of the crowd resets its connection, and the others close theirs."""
    usa, europe = Client(USA, port), Client(EUROPE, port)
    usa.create("orders")
    subprocess.run([TIDEMARK, "region", "pause", USA], check=True)
    patient = []
    for number in range(CROWD):
        if number % 100 == 0:
            patient.append(send(port, "PutItem", Item=item(pk=f"patient-{number}")))
        with send(port, "PutItem", Item=item(pk=f"crowd-{number}")) as connection:
            europe.call("ListTables")
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", number % 3 == 0, 0))
    europe.call("ListTables")
    subprocess.run([TIDEMARK, "region", "resume", USA], check=True)
    statuses = list(map(status_of, patient))
    usa.put("orders", pk="last")
    with open("ledger.json", "w") as file:
        json.dump([statuses, [each["pk"]["S"] for each in usa.scan("orders")]], file)


def pipeline(port):
    """The answers of two writes wait behind a request to a paused Region."""
    europe = Client(EUROPE, port)
    europe.create("orders")
    for verb, answers in ("resume", 3), ("restart", 0):
        subprocess.run([TIDEMARK, "region", "pause", USA], check=True)
        with send(port, "ListTables") as connection:
            connection.sendall(request("PutItem", EUROPE, Item=item(pk=verb)))
            connection.sendall(last(request("PutItem", EUROPE, Item=item(pk=verb, n=2))))
            wait_until("both have landed", lambda: europe.get("orders", pk=verb) == item(pk=verb, n=2))
            subprocess.run([TIDEMARK, "region", verb, USA], check=True)
            assert connection.makefile("rb").read().count(b"HTTP/1.1 200") == answers
    europe.put("orders", pk="last")


def fill_memory(port):
    """Unread answers fill the door, and then unfinished bodies."""
    usa = Client(USA, port)
    usa.create("orders")
    keys = [item(pk=f"k{number}") for number in range(40)]
    for key in keys:
        usa.call("PutItem", TableName="orders", Item={**key, **item(pad="x" * 400_000)})
    with contextlib.ExitStack() as stack:
        for count in 40, 20:
            while b"200" in stack.enter_context(
                    send(port, "BatchGetItem", RequestItems={"orders": {"Keys": keys[:count]}})).recv(12):
                pass
        unread = stack.enter_context(send(port, "ListTables"))
        update = request("UpdateItem", Key=keys[0], ReturnValues="ALL_NEW", UpdateExpression="ADD n :one",
                         ExpressionAttributeValues=item(**{":one": 1}))
        unread.sendall(update * 59 + last(update))
        wait_until("all have landed", lambda: usa.call(
            "GetItem", TableName="orders", Key=keys[0], ProjectionExpression="n")["Item"] == item(n=60))
        usa.raw("BatchGetItem", {"RequestItems": {"orders": {"Keys": keys}}})  # its answer follows the shorter ones
        with open("ledger.json", "w") as file:
            json.dump(unread.makefile("rb").read().count(b"ServiceUnavailable"), file)
    with contextlib.ExitStack() as stack, contextlib.suppress(ConnectionError):
        unfinished = request("PutItem", Item=item(pk="x" * 16_000_000))[:-1]
        for _ in range(18):
            stack.enter_context(socket.create_connection(("127.0.0.1", port), DEADLINE)).sendall(unfinished)
    usa.put("orders", pk="last")


class Crowds(unittest.TestCase):
    def start(self, *options):
        self.cluster = self.enterContext(Cluster([USA], options=options))
        self.door = self.cluster.client(USA, through_door=True)
        self.door.create("orders")

    def test_clients_give_up_on_a_paused_region(self):
        run = Run(self.addCleanup, [os.path.abspath(__file__), "give-up"])
        self.assertTrue(os.path.exists(f"{run.folder}/ledger.json"), run.verdict)
        with open(f"{run.folder}/ledger.json") as file:
            statuses, stored = json.load(file)
        self.assertEqual(statuses, [200] * (CROWD // 100))
        outcomes = {key[0].decode(): json.loads(line)["outcome"] for line in run.lines()
                    if b'"PutItem"' in line and (key := re.search(rb"crowd-\d+", line))}
        self.assertEqual((len(outcomes), set(outcomes.values())), (CROWD, {"not_done", "untold", "unknown"}))
        self.assertCountEqual([key for key, outcome in outcomes.items() if outcome != "not_done"],
                              [key for key in stored if key in outcomes])

    def test_a_pipelined_answer_is_told_only_in_its_turn(self):
        run = Run(self.addCleanup, [os.path.abspath(__file__), "pipeline"])
        self.assertEqual([json.loads(line)["outcome"] for line in run.lines() if b'"PutItem"' in line],
                         ["done", "done", "untold", "untold", "done"], run.verdict)

    def test_the_journal_has_refusals_for_want_of_memory(self):
        run = Run(self.addCleanup, [os.path.abspath(__file__), "fill-memory"])
        lines = run.lines()
        with open(f"{run.folder}/ledger.json") as file:
            refused = json.load(file)
        self.assertGreater(refused, 0)
        self.assertCountEqual([json.loads(line)["outcome"] for line in lines if b'"UpdateItem"' in line],
                              ["untold"] * refused + ["done"] * (60 - refused))
        self.assertIn((503, "not_done"), [(row.get("status"), row.get("outcome")) for row in map(json.loads, lines)])
        with open(f"{run.folder}/out/figures.json") as file:
            self.assertIsNone(json.load(file)["figures"]["error_rate"])

    def test_small_reads_beside_the_largest_answers(self):
        self.start("--limits", f"answer-bytes-total-max={128 << 20}")  # below what is asked for at once
        keys = [item(pk=f"large-{number}") for number in range(40)]
        for key in keys:
            self.door.call("PutItem", TableName="orders", Item={**key, **item(pad=key["pk"]["S"][-1] * 400_000)})
        self.door.put("orders", pk="small")
        for _ in range(4):  # these clients never read
            self.enterContext(send(self.cluster.front, "BatchGetItem", RequestItems={"orders": {"Keys": keys}}))

        def read_large(_):
            with contextlib.closing(Client(USA, self.cluster.front)) as client:
                read = client.call("BatchGetItem", RequestItems={"orders": {"Keys": keys}})["Responses"]["orders"]
            return sum(each["pad"]["S"].count(each["pk"]["S"][-1]) for each in read)

        with ThreadPoolExecutor(8) as pool:
            large = [pool.submit(read_large, number) for number in range(8)]
            while not all(each.done() for each in large):
                self.assertEqual(self.door.get("orders", pk="small"), item(pk="small"))
        self.assertEqual([each.result() for each in large], [16_000_000] * 8)

    def test_requests_for_a_paused_region_leave_room_for_the_others(self):
        cluster = self.cluster = self.enterContext(Cluster([USA, EUROPE]))
        for region in USA, EUROPE:
            cluster.client(region).create("orders")
        batch = {"orders": [{"PutRequest": {"Item": item(pk=str(key), pad="x" * 390_000)}} for key in range(25)]}
        europe, text = cluster.client(EUROPE, through_door=True), request("BatchWriteItem", RequestItems=batch)
        cluster.command("region", "pause", USA)
        patient = []
        for number in range(40):  # together they exceed the door's budget
            patient.append(self.enterContext(socket.create_connection(("127.0.0.1", cluster.front), DEADLINE)))
            patient[-1].sendall(text)
            if number < 28:
                patient.pop().close()
            for _ in range(20):  # each is a round of the door
                europe.call("ListTables")
        europe.call("BatchWriteItem", RequestItems=batch)
        self.assertEqual(list(map(status_of, patient[10:])), [None] * 2)
        cluster.command("region", "resume", USA)
        self.assertNotIn(None, map(status_of, patient[:10]))  # the Region may throttle some

    def test_a_write_does_not_pass_the_scan_before_it_in_its_pipeline(self):
        """That Scan waits behind a crowd of others."""
        self.start()
        for key in "abc":
            self.door.put("orders", pk=key, pad="x" * 300_000)
        for number, port in enumerate((self.cluster.front, self.cluster.port(USA))):
            self.cluster.command("region", "pause", USA)
            crowd = [send(port, "Scan") for _ in range(50)]
            with send(port, "Scan", Select="COUNT") as line:
                line.sendall(last(request("PutItem", Item=item(pk=str(number)))))
                self.cluster.command("region", "resume", USA)
                self.assertEqual(set(map(status_of, crowd)), {200})
                self.assertRegex(line.makefile("rb").read(), rb'(?s)"Count":%d\b.*HTTP/1.1 200' % (3 + number))

    def hold(self, count):
        """Writes that wait for a lease."""
        self.start("--limits", "partitions=1,lease-ms=60000")
        self.zone = self.cluster.command("ranges", USA, "orders", "--json")["ranges"][0]["leader"]
        self.cluster.command("zone", "stop", USA, self.zone)
        self.cluster.client(USA).call("ListTables")  # connects while descriptors are low enough for select
        held = [self.enterContext(send(self.cluster.front, "PutItem", Item=item(pk=f"k{n}"))) for n in range(count)]
        wait_until("all wait", lambda: f"operations_in_flight {count}\n".encode() in
                   self.cluster.client(USA).http("GET", "/metrics")[2])
        return held

    def test_half_closed_clients_beyond_the_limit_lose_only_their_answers(self):
        held = self.hold(HALF_CLOSED_MAX + 10)
        for connection in held:
            connection.shutdown(socket.SHUT_WR)
            self.assertIsNone(self.door.call("GetItem", TableName="orders", Key=item(pk="k0")).get("Item"))
        self.cluster.command("zone", "start", USA, self.zone)
        self.assertEqual(list(map(status_of, held)), [None] * 10 + [200] * HALF_CLOSED_MAX)
        self.assertEqual(len(self.door.scan("orders")), len(held))

    def report(self, status):
        return self.cluster.command("report", "--json", "--missing", "0", status=status)

    def errors(self):
        return sum(note["count"] for note in notes.every(self.report(0), "errors"))

    def acknowledged(self):
        page = self.enterContext(tempfile.NamedTemporaryFile(suffix=".html"))
        return self.cluster.command("report", "--json", "--out", page.name)["figures"]["writes"]

    def test_a_kill_takes_no_answer_that_was_given_before_it(self):
        cluster = self.cluster = self.enterContext(Cluster([USA, EUROPE]))
        europe = cluster.client(EUROPE, through_door=True)
        europe.create("orders")
        europe.put("orders", pk="a", pad="x" * 390_000)
        cluster.command("region", "pause", USA)
        update = request("UpdateItem", EUROPE, Key=item(pk="a"), ReturnValues="ALL_NEW", UpdateExpression="ADD n :one",
                         ExpressionAttributeValues=item(**{":one": 1}))
        with socket.create_connection(("127.0.0.1", cluster.front), DEADLINE) as connection:
            connection.sendall(update * 20 + request("ListTables") * 100)
            wait_until("answers wait in the door", lambda: self.acknowledged() > 10)
            cluster.command("region", "kill", USA)
            answers = connection.makefile("rb").read().count(b'xx"}')
        self.assertEqual(self.acknowledged(), 1 + answers)

    def test_a_client_leaves_behind_a_full_pipeline(self):
        self.start()
        self.door.put("orders", pk="first")
        self.cluster.command("region", "pause", USA)
        with socket.create_connection(("127.0.0.1", self.cluster.front), DEADLINE) as connection:
            connection.sendall(b"".join(request("PutItem", Item=item(pk=str(number))) for number in range(65)))
            self.cluster.command("fault", "list")
        self.cluster.command("region", "resume", USA)
        wait_until("they have landed", lambda: len(self.door.scan("orders")) > 64)
        wait_until("none is acknowledged", lambda: self.acknowledged() == 1)

    def test_an_http2_answer_that_never_left_is_untold(self):
        self.start()
        headers = {":method": "POST", ":scheme": "http", ":path": "/", ":authority": "localhost",
                   "x-amz-target": "DynamoDB_20120810.PutItem", "content-type": "application/x-amz-json-1.0",
                   "authorization": authorization(USA)}
        head = b"".join(b"\0" + literal(name) + literal(value) for name, value in headers.items())
        with socket.create_connection(("127.0.0.1", self.cluster.front), DEADLINE) as connection:
            connection.sendall(PREFACE + frame(4, 0, 0, struct.pack(">HI", 4, 0)))  # streams begin without a window
            for stream in 1, 3, 5:
                body = json.dumps({"TableName": "orders", "Item": item(pk=str(stream))}).encode()
                connection.sendall(frame(1, 4, stream, head) + frame(0, 1, stream, body))
            wait_until("all have landed", lambda: len(self.door.scan("orders")) == 3)
            connection.sendall(frame(3, 0, 1, struct.pack(">I", 8)) + frame(8, 0, 5, struct.pack(">I", 100)))
            wait_until("the cancelled one is told", lambda: self.errors() == 1)
            connection.recv(65536)  # so that closing is no reset
        wait_until("the one that was left is told", lambda: self.errors() == 2)

    def test_a_large_late_put_overwrites_a_write(self):
        cluster = self.cluster = self.enterContext(Cluster([USA, EUROPE]))
        cluster.make_global("orders")
        europe = cluster.client(EUROPE, through_door=True)
        cluster.command("region", "pause", USA)
        with send(cluster.front, "PutItem", Item=item(pad="x" * 70_000, pk="a")) as connection:
            for _ in range(20):  # each is a round of the door
                europe.call("ListTables")
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        europe.call("ListTables")
        europe.put("orders", pk="a")
        cluster.command("region", "resume", USA)
        wait_until("it has landed", lambda: "pad" in europe.get("orders", pk="a"))
        notes.one(self.report(status=1), "overwritten", count=1)

    def test_a_write_that_is_too_large_for_an_outline_leaves_doubt(self):
        self.start()
        self.door.put("orders", pk="a")
        for attributes, key, fault, doubt, status in (
                (10_000, "pk", "kill", False, 0), (10_000, "no key", "kill", False, 0),
                (30_000, "pk", "kill", True, 0), (30_000, "pk", "pause", True, 3)):
            self.cluster.command("region", fault, USA)
            wide = item(**{key: "b"}, **{f"a{number}": 1 for number in range(attributes)})
            connection = send(self.cluster.front, "PutItem", Item=wide)
            if fault == "pause":
                for _ in range(20):  # each takes some rounds of the door
                    self.cluster.command("fault", "list")
                self.cluster.command("region", "kill", USA)
            self.assertIsNone(status_of(connection))
            self.cluster.command("region", "restart", USA)
            self.report(status)
            timed = self.cluster.command("report", "--json", "--error-span", "1h", status=3 if doubt else 0)
            self.assertEqual("write_too_large" in notes.doubts(timed, "error_span"), doubt)

    def test_a_region_that_stops_answers_first(self):
        held = self.hold(200)
        os.kill(self.cluster.pid(USA), signal.SIGTERM)
        self.assertEqual(set(map(status_of, held)), {200})

    def test_a_killed_region_closes_each_connection_and_gets_nothing_again(self):
        held = self.hold(200)
        self.cluster.command("region", "restart", USA)
        self.cluster.command("zone", "start", USA, self.zone)
        self.assertEqual(set(map(status_of, held)), {None})
        self.assertEqual(self.door.scan("orders"), [])


if __name__ == "__main__":
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    if program := {"give-up": give_up, "pipeline": pipeline, "fill-memory": fill_memory}.get(sys.argv[-1]):
        program(int(os.environ["AWS_ENDPOINT_URL_DYNAMODB"].rpartition(":")[2]))
    else:
        main()
