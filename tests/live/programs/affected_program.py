# SPDX-License-Identifier: Apache-2.0
"""A shop that stores orders in many styles, most of them correct. It uses only the standard library.

    serve           is the service: `POST /STYLE/ID` takes an order, and `GET /order/ID` finds one
    load STYLE...   calls these styles through `tidemark.load`, in one Region
    read-back       asks a new instance for each id that any instance has seen, and writes those it lacks to `absent`

Each id goes to the file `seen` before its work begins, and to `swallowed` if a style hides its failure."""

import contextlib
import http.client
import json
import os
import queue
import sys
import threading
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

REGION = os.environ.get("SHOP_REGION") or os.environ["AWS_DEFAULT_REGION"]
DOOR = os.environ["TIDEMARK_ENDPOINT"].removeprefix("http://")
TRIES = 4
FRESH = {"ConditionExpression": "attribute_not_exists(id)"}


class Failed(Exception):
    pass


class Refused(Exception):
    """A condition has failed."""


def note(file, line):
    with open(file, "a") as to:
        to.write(line + "\n")


def call(operation, tries=1, **members):
    for _ in range(tries):
        connection = http.client.HTTPConnection(DOOR, timeout=1)
        try:
            connection.request("POST", "/", json.dumps(members), {
                "X-Amz-Target": f"DynamoDB_20120810.{operation}", "Content-Type": "application/x-amz-json-1.0",
                "X-Amz-Date": "20260101T000000Z",
                "Authorization": f"AWS4-HMAC-SHA256 Credential=any/20260101/{REGION}/dynamodb/aws4_request, "
                                 f"SignedHeaders=host, Signature={'0' * 64}"})
            response = connection.getresponse()
            body = response.read()
        except (OSError, http.client.HTTPException):
            continue
        finally:
            connection.close()
        if response.status == 200:
            return json.loads(body)
        if b"ConditionalCheckFailed" in body:
            raise Refused
    raise Failed


def item(key, **texts):
    return {name: {"S": text} for name, text in {"id": key, **texts}.items()}


def put(key, tries=1, **texts):
    call("PutItem", tries, TableName="orders", Item=item(key, **texts))


def get(key):
    return call("GetItem", TRIES, TableName="orders", Key=item(key), ConsistentRead=True).get("Item")


# ---- Correct styles ----

def plain(order):
    put(order)


def idempotent(order):
    try:
        call("PutItem", TRIES, TableName="orders", Item=item(order), **FRESH)
    except Refused:
        pass


def verified(order):
    """After an error, it looks whether the write took effect."""
    try:
        put(order)
    except Failed:
        if not get(order):
            raise


def transaction(order):
    call("TransactWriteItems", TRIES, ClientRequestToken=str(uuid.uuid4()), TransactItems=[
        {"Put": {"TableName": "orders", "Item": item(order)}},
        {"Put": {"TableName": "receipts", "Item": item(f"receipt of {order[-12:]}")}}])


waiting = queue.Queue()


def batched(order):
    done = queue.Queue()
    waiting.put((order, done))
    if not done.get():
        raise Failed


def send_batches():
    while True:
        batch = [waiting.get()]
        time.sleep(0.2)
        while not waiting.empty() and len(batch) < 12:
            batch.append(waiting.get())
        threading.Thread(target=send_batch, args=(batch,), daemon=True).start()


def send_batch(batch):
    try:
        ok = not call("BatchWriteItem", TRIES, RequestItems={
            table: [{"PutRequest": {"Item": item(order, PutRequest="Item")}} for order, _ in batch]
            for table in ("receipts", "orders")}).get("UnprocessedItems")
    except Failed:
        ok = False
    for _, done in batch:
        done.put(ok)


def deferred(order):
    """The queue is a folder that all instances share, so it outlives a Region."""
    Path("queue", order).touch()


def work_queue():
    Path("queue").mkdir(exist_ok=True)
    while True:
        for job in Path("queue").iterdir():
            try:
                if time.time() > job.stat().st_mtime + 1:
                    put(job.name)
                    job.unlink()
            except (Failed, FileNotFoundError):
                pass
        time.sleep(0.05)


def stock(order):
    """It has $STOCK to sell in all Regions together, and then fails the condition of its stock."""
    note("asked", order)
    if order in Path("asked").read_text().split()[:int(os.environ["STOCK"])]:
        put(order, TRIES)
    else:
        with contextlib.suppress(Refused):
            call("PutItem", TRIES, TableName="orders", Item=item("stock"), ConditionExpression="attribute_exists(id)")


def read(order):
    get(order)


def audited(order):
    """It notes each retry in another table."""
    try:
        put(order)
    except Failed:
        call("PutItem", TRIES, TableName="receipts", Item=item(order, event="retry"))
        put(order, TRIES)


lock = threading.Lock()


def listed(order):
    """Each order writes back the ids of all earlier ones."""
    with lock:
        key = f"list of {REGION}"
        earlier = (get(key) or item(key, orders=""))["orders"]["S"]
        put(key, orders=f"{earlier} {order}")


# ---- Mistakes ----

def dropping(order):
    try:
        put(order)
    except Failed:
        note("swallowed", order)


def sharing(order):
    try:
        put("the only item", order=order)
    except Failed:
        note("swallowed", order)


def locking(order):
    put(f"lock of {order}", 20)
    dropping(order)
    call("DeleteItem", 20, TableName="orders", Key=item(f"lock of {order}"))


def logging(order):
    try:
        put(order)
    except Failed:
        call("PutItem", 20, TableName="receipts", Item=item(order, error="not saved"))


def charge(order):
    for _ in range(20):
        try:
            return put(str(uuid.uuid4()), payment=order)
        except Failed:
            pass
    raise Failed


STYLES = {style.__name__: style for style in (plain, idempotent, verified, transaction, batched, deferred, stock, read,
                                              listed, audited, dropping, sharing, locking, logging, charge)}


class Service(BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def answer(self, status):
        self.send_response(status)
        self.send_header("Content-Length", 0)
        self.end_headers()

    def do_POST(self):
        _, style, order = self.path.split("/")
        note("seen", order)
        try:
            STYLES[style](order)
        except Failed:
            return self.answer(500)
        self.answer(200)

    def do_GET(self):
        self.answer(200 if get(self.path.split("/")[2]) else 404)

    def log_message(self, *_):
        pass


def read_back():
    server = ThreadingHTTPServer(("127.0.0.1", 0), Service)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    client = http.client.HTTPConnection("127.0.0.1", server.server_port)

    def status(order):
        client.request("GET", f"/order/{order}")
        with client.getresponse() as response:
            return response.status
    Path("absent").write_text("\n".join(order for order in Path("seen").read_text().split() if status(order) == 404))


if __name__ == "__main__":
    if sys.argv[1] == "read-back":
        sys.exit(read_back())
    for job in (send_batches, work_queue):
        threading.Thread(target=job, daemon=True).start()
    if sys.argv[1] == "load":
        sys.path.insert(0, str(Path(__file__).parents[3] / "chaos/clients/python"))
        import tidemark
        sys.exit(tidemark.load({name: STYLES[name] for name in sys.argv[2:]}, rate=15 * len(sys.argv[2:])))
    ThreadingHTTPServer.request_queue_size = 128
    ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Service).serve_forever()
