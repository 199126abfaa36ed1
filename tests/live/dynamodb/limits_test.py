#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Items and requests at DynamoDB's limits, made of the smallest values, pass every reader of JSON. Hostile texts of
the same length are refused with a message, in bounded memory. ./check runs the class Brief only."""

import itertools
import json
import os
import re
import string
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from lib.cluster import DEADLINE, EUROPE, JAPAN, SANITIZED, TIDEMARK, USA, Client, ClusterTest, main, wait_until
from lib.processes import peak_kib

ITEM_BYTES, REQUEST_BYTES, RECORD_BYTES, MEMORY_MB_MAX = 400 * 1024, 16 << 20, 20 << 20, 300
ROOM = ITEM_BYTES - 20  # beside the key, and the name and brackets of one list
SCHEMA = {"AttributeDefinitions": [{"AttributeName": "pk", "AttributeType": "S"}], "BillingMode": "PAY_PER_REQUEST",
          "KeySchema": [{"AttributeName": "pk", "KeyType": "HASH"}]}
# Prints the peak of a command in KiB. A child of this large process would begin with the peak of its parent.
MEASURE = ("import resource, subprocess, sys; status = subprocess.call(sys.argv[1:], stdout=subprocess.DEVNULL);"
           "print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss); sys.exit(status)")


def compact(value):
    return json.dumps(value, separators=(",", ":"))


def names(count, length=3):
    letters = sorted(string.ascii_letters + string.digits)
    return ["".join(name) for name in itertools.islice(itertools.product(letters, repeat=length), count)]


def listed(value, size, room=ROOM):
    """As many values of this size as fit. Each counts one byte more in a list."""
    return {"l": {"L": [value] * (room // (size + 1))}}


def deepest():
    value = listed({"NULL": True}, 1, ROOM - 30 * 5)["l"]
    for level in range(30):
        value = {"L": [value]} if level % 2 else {"M": {"m": value}}
    return {"l": value}


FULL = {
    "bool": lambda: listed({"BOOL": True}, 1),
    "null": lambda: listed({"NULL": True}, 1),
    "empty": lambda: listed({"S": ""}, 0),
    "list": lambda: listed({"L": []}, 3),
    "map": lambda: listed({"M": {}}, 3),
    "digit": lambda: listed({"N": "1"}, 2),
    "set": lambda: {"l": {"SS": names(ROOM // 3)}},
    "sets": lambda: listed({"SS": ["", "a"]}, 1),
    "names": lambda: dict.fromkeys(names(ROOM // 3), {"S": ""}),
    "deep": deepest,
}


def keyed(key, attributes):
    return {"pk": {"S": str(key)}, **attributes}


def hostile_items(length):
    """Texts of about this length that stand where an item should."""
    def fill(before, unit, after):
        return '{"pk":{"S":"a"},' + before + unit * (length // len(unit)) + after + "}"

    def members(before, value, after, count):
        return '{"pk":{"S":"a"},' + before + ",".join(f'"{name}":{value}' for name in names(count, 4)) + after + "}"

    yield "open brackets", fill('"a":', "[", "")
    yield "nested values", fill('"a":', '{"L":[', "")
    yield "bare lists", fill('"a":{"L":[', "[],", "[]]}")
    yield "empty maps", fill('"a":{"L":[', '{"M":{}},', '{"M":{}}]}')
    yield "a fault at the end", fill('"a":{"L":[', '{"N":"1"},', '{"N":"x"}]}')
    yield "one name", fill("", '"a":{"S":""},', '"a":{"S":""}')
    yield "many names", members("", '{"S":""}', "", length // 16)
    yield "the longest set", fill('"a":{"SS":[', '"123456789012345",', '""]}')
    yield "one set", fill('"a":{"SS":[', '"",', '""]}')
    yield "no commas", fill('"a":{"SS":[', '""', "]}")
    yield "unknown objects", fill('"a":{"x":[', "{},", "{}]}")
    # The largest tree that json_read makes, after an item that is long when it is encoded.
    yield "the largest tree", members(f'"b":{{"S":"{"b" * (length - 3_400_000)}"}},"a":{{',
                                      '""', ',"\\u0000":""}', 333_300)


class Limits(ClusterTest):
    def setUp(self):
        super().setUp()
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.bucket = Path(self.cluster.data, "regions", "s3", "bucket")
        self.bucket.mkdir(parents=True, exist_ok=True)
        self.usa = self.client(USA, through_door=True)
        self.pages = {}

    def send(self, operation, **members):
        """Like an SDK, it repeats a request after status 500: a strong write may time out on a busy machine."""
        body = compact(members)
        status, _, answer = wait_until(f"{operation} is served", lambda: (
            reply := self.usa.raw(operation, body))[0] != 500 and reply)
        self.assertEqual(status, 200, answer[:500])
        return json.loads(answer)

    def holds(self, table, items, region=USA):
        """Parsing a page takes longer than all that Tidemark does with it, and copies of a table have equal pages."""
        wanted, found, start = {item["pk"]["S"]: item for item in items}, {}, None
        while True:
            status, _, text = self.client(region).raw(
                "Scan", {"TableName": table, "ConsistentRead": True, "ExclusiveStartKey": start})
            self.assertEqual(status, 200, text[:500])
            page = self.pages[text] = self.pages.get(text) or json.loads(text)
            for number, item in enumerate(page["Items"]):
                key = item["pk"]["S"]
                self.assertTrue(item == wanted.get(key), f"{table} in {region} has a wrong item {key}")
                found[key] = page["Items"][number] = wanted[key]  # it is equal, and takes no further memory
            if not (start := page.get("LastEvaluatedKey")):
                self.assertEqual(found.keys(), wanted.keys(), f"{table} in {region}")
                return True

    def imported(self, table, prefix, **members):
        arn = self.usa.call("ImportTable", S3BucketSource={"S3Bucket": "bucket", "S3KeyPrefix": prefix},
                            TableCreationParameters={"TableName": table, **SCHEMA}, **members
                            )["ImportTableDescription"]["ImportArn"]
        return wait_until("the import's end", lambda: (job := self.usa.call(
            "DescribeImport", ImportArn=arn)["ImportTableDescription"]).get("EndTime") and job)

    def survives_an_export(self, items, form):
        arn = self.usa.call("ExportTableToPointInTime", TableArn=self.usa.describe(self.table)["TableArn"],
                            S3Bucket="bucket", ExportFormat=form)["ExportDescription"]["ExportArn"]
        manifest = wait_until("the export's end", lambda: self.usa.call(
            "DescribeExport", ExportArn=arn)["ExportDescription"].get("ExportManifest"))
        job = self.imported(f"{self.table}-{form}", os.path.dirname(manifest) + "/data/", InputFormat=form,
                            InputCompressionType="GZIP")
        self.assertEqual(job["ImportStatus"], "COMPLETED", job)
        self.holds(f"{self.table}-{form}", items)

    def survives(self, items, forms=("DYNAMODB_JSON", "ION"), regions=(USA,)):
        """The table has these items. So have its copies by `tables save` and `load`, and by exports."""
        for region in regions:
            wait_until(f"{region} has the items", lambda: self.holds(self.table, items, region))
        self.usa.call("UpdateContinuousBackups", TableName=self.table,
                      PointInTimeRecoverySpecification={"PointInTimeRecoveryEnabled": True})
        for form in forms:
            self.survives_an_export(items, form)
        self.assertEqual(self.run_measured("tables", "save", self.folder / "saved", self.table), (0, ""))
        definition = self.folder / "saved" / f"{self.table}.json"
        renamed = re.sub(f'(?<=["/]){self.table}(?!\\.json)', "copy-" + self.table, definition.read_text())
        definition.write_text(renamed)
        self.assertEqual(self.run_measured("tables", "load", definition), (0, ""))
        self.holds("copy-" + self.table, items, regions[-1])

    def is_bounded(self, what, kib):
        print(f"{what}: {kib * 1024 // 10**6} MB", file=sys.stderr)
        if not SANITIZED:
            self.assertLess(kib * 1024, MEMORY_MB_MAX * 10**6, what)

    def run_measured(self, *arguments, control=None):
        command = [TIDEMARK, *arguments, "--control", control or self.cluster.control]
        done = subprocess.run([sys.executable, "-c", MEASURE, *command],
                              text=True, capture_output=True, timeout=4 * DEADLINE, check=False)
        self.is_bounded(" ".join(arguments[:2]), int(done.stdout))
        return done.returncode, done.stderr


class Brief(Limits):
    regions = (USA,)

    def test_an_item_of_booleans(self):
        item = keyed("a", FULL["bool"]())
        self.send("PutItem", TableName=self.usa.create(self.table), Item=item)
        self.survives([item], forms=["DYNAMODB_JSON"])

    def test_a_value_outside_an_item_and_a_token(self):
        def update(value):
            return {"ClientRequestToken": "token", "TransactItems": [{"Update": {
                "TableName": self.table, "Key": keyed("a", {}), "UpdateExpression": "SET l = :l",
                "ExpressionAttributeValues": {":l": value}}}]}

        self.usa.create(self.table)
        full = FULL["null"]()
        self.send("TransactWriteItems", **update(full["l"]))
        self.holds(self.table, [keyed("a", full)])
        self.refused("IdempotentParameterMismatchException", "", self.usa.call, "TransactWriteItems",
                     **update({"L": full["l"]["L"][1:]}))

    def test_one_value_more_is_too_large(self):
        self.refused("ValidationException", "Item size has exceeded", self.usa.call, "PutItem",
                     TableName=self.usa.create(self.table), Item=keyed("a", listed({"NULL": True}, 1, ITEM_BYTES)))


class Full(Limits):
    def fill(self, regions):
        items = [keyed(key, make()) for key, make in FULL.items()]
        for item in items:
            self.send("PutItem", TableName=self.table, Item=item)
        self.survives(items, regions=regions)

    def test_items_in_a_table_of_one_region(self):
        self.usa.create(self.table)
        self.fill([USA])

    def test_items_in_a_global_table(self):
        self.cluster.make_global(self.table, (USA, EUROPE))
        self.fill([USA, EUROPE])
        self.cluster.command("diff", self.table, USA, EUROPE)

    def test_items_in_a_strong_table(self):
        self.cluster.make_strong(self.table)
        self.fill([USA, JAPAN])

    def test_numbers_whose_plain_digits_exceed_a_request(self):
        def item(tiny, huge):
            others = {"NS": {"NS": ["-0.05", "0", "1.5", "120"]}, "N": {"S": "100"}}
            return keyed("a", {**listed({"N": tiny}, 2, ROOM // 2), **others,
                               "m": listed({"N": huge}, 2, ROOM // 2 - 40)["l"]})

        self.send("PutItem", TableName=self.usa.create(self.table), Item=item("1E-130", "1E125"))
        self.survives([item("0." + "0" * 129 + "1", "1" + "0" * 125)])

    def write_batch(self, regions):
        items = [keyed(key, {"l": {"L": [{"M": {}}] * (REQUEST_BYTES // 25 // 9 - 10)}}) for key in range(25)]
        rest = {self.table: [{"PutRequest": {"Item": item}} for item in items]}
        self.assertGreater(len(compact(rest)), REQUEST_BYTES - 1000)
        while rest:
            rest = self.send("BatchWriteItem", RequestItems=rest)["UnprocessedItems"]
        self.survives(items, forms=["DYNAMODB_JSON"], regions=regions)

    def test_a_batch_in_a_global_table(self):
        self.cluster.make_global(self.table, (USA, EUROPE))
        self.write_batch([EUROPE])

    def test_a_batch_in_a_strong_table(self):
        self.cluster.make_strong(self.table)
        self.write_batch([JAPAN])

    def test_a_transaction_in_a_global_table(self):
        """Strong tables have no transactions."""
        self.cluster.make_global(self.table, (USA, EUROPE))
        items = [keyed(key, listed({"N": "1"}, 2, (4 << 20) // 100 - 20)) for key in range(100)]
        self.send("TransactWriteItems", ClientRequestToken="token",
                  TransactItems=[{"Put": {"TableName": self.table, "Item": item}} for item in items])
        self.survives(items, forms=["DYNAMODB_JSON"], regions=[EUROPE])

    def test_a_load_sends_unprocessed_items_again(self):
        """The large item ends the batch of the small one, and is throttled until the small one is there."""
        items = [keyed("a", {}), keyed("b", FULL["empty"]())]
        (self.folder / "table.json").write_text(compact({"TableName": self.table, **SCHEMA}))
        (self.folder / "items.json").write_text(compact(items))
        self.cluster.command("api", "throttle", USA, "--table", self.table, "--key", "b")
        with ThreadPoolExecutor() as pool:
            load = pool.submit(self.run_measured, "tables", "load", self.folder / "table.json",
                               "--items", f"{self.table}={self.folder / 'items.json'}")
            wait_until("the small item", lambda: self.client(USA).get(self.table, pk="a"))
            self.cluster.command("api", "heal", USA)
        self.assertEqual(load.result(), (0, ""))
        self.holds(self.table, items)


class Hostile(Limits):
    regions = (USA,)

    def region_was_bounded(self, what):
        """Then it is restarted, so that each peak is that of one text."""
        self.is_bounded(what, peak_kib(self.cluster.pid(USA)))
        self.cluster.command("region", "restart", USA)
        wait_until("it serves again", lambda: self.usa.call("ListTables"))

    def refuses(self, what, operation, body):
        status, _, answer = self.usa.raw(operation, body)
        self.assertEqual(status, 400, what)
        self.assertRegex(answer.decode(), '"[Mm]essage":"[^"]', what)
        self.region_was_bounded(f"{operation}, {what}")

    def test_requests(self):
        self.usa.create(self.table)
        for what, item in hostile_items(REQUEST_BYTES - 200):
            self.refuses(what, "PutItem", f'{{"TableName":"{self.table}","Item":{item}}}')
        for operation, before, unit, after in (
                ("ExecuteStatement", '{"Statement":"?","Parameters":[', '{"L":[]},', '{"L":[]}]}'),
                ("ExecuteStatement", '{"Statement":"?","Parameters":[', '{"S":"12345678"},', '{"L":[]}]}'),
                ("BatchWriteItem", '{"RequestItems":{"abc":[', '{"PutRequest":{"Item":{}}},', "{}]}}"),
                ("GetItem", '{"x":[', '"",', '""]}'),
                ("DeleteTable", '{"x":[', "{},", "{}]}")):
            self.refuses(unit, operation, before + unit * ((REQUEST_BYTES - 200) // len(unit)) + after)
        self.is_bounded("the front door", peak_kib(self.cluster.process.pid))

    def test_imports(self):
        def row(unit):
            return unit * (RECORD_BYTES // len(unit) - 100)

        files = [(what, "DYNAMODB_JSON", f'{{"Item":{item}}}') for what, item in hostile_items(RECORD_BYTES - 200)]
        files += [("Ion", "ION", '{Item:{pk:"a",a:[' + row(unit) + "]}}") for unit in ("1.,", "{},", "[")]
        files += [("CSV", "CSV", "pk,a\n" + row(unit)) for unit in (",", "\1")]
        for number, (what, form, text) in enumerate(files):
            (self.bucket / f"{number}.txt").write_text(text)
            job = self.imported(f"{self.table}-{number}", f"{number}.txt", InputFormat=form)
            self.assertEqual((job["ImportStatus"], job["ImportedItemCount"]), ("FAILED", 0), what)
            self.assertTrue(job["FailureMessage"], what)
            self.region_was_bounded(f"import, {what}")

    def test_files_of_items(self):
        definition, file = self.folder / "table.json", self.folder / "items.json"
        definition.write_text(compact({"TableName": self.table, **SCHEMA}))
        plain = [(unit, '{"pk":"a","a":[' + unit * (RECORD_BYTES // len(unit) - 100) + "0]}")
                 for unit in ("0,", "{},", "[")]
        for what, item in itertools.chain(hostile_items(RECORD_BYTES - 200), plain):
            file.write_text(item)
            status, said = self.run_measured("tables", "load", definition, "--items", f"{self.table}={file}")
            self.assertNotEqual(status, 0, what)
            self.assertRegex(said, r"items\.json:1: \w", what)

    def test_answers(self):
        """A stand-in for the control API names the real front door, and answers the next request with items."""
        endpoint = Client(None, self.cluster.control_port).http("GET", "/v1/endpoint")[2]

        class Control(BaseHTTPRequestHandler):
            def do_GET(self):
                body = endpoint if self.path == "/v1/endpoint" else self.server.answer
                self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

        server = self.enterContext(HTTPServer(("127.0.0.1", 0), Control))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        for what, item in hostile_items(REQUEST_BYTES):
            server.answer = f'{{"Items":[{item},1]}}'.encode()
            status, said = self.run_measured("tables", "save", self.folder / what,
                                             control=f"127.0.0.1:{server.server_port}")
            self.assertNotEqual(status, 0, what)
            self.assertRegex(said, "the answer is not one of Tidemark's|has no tables", what)


if __name__ == "__main__":
    main()
