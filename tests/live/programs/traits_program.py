# SPDX-License-Identifier: Apache-2.0
"""The program of verdicts/random_operations_test.py: a shop and its users, with the traits of traits.json.

As a plain program, it calls DynamoDB itself and reports its operations. As a service, the argument `serve` makes it one
instance, and the program only plays the users. Either way, record.ndjson gets what each user saw, in times of the
monotonic clock. Tidemark never reads that file."""

import contextlib
import dataclasses
import http.server
import itertools
import json
import os
import queue
import sys
import threading
import time
from pathlib import Path

from lib.cluster import Unknown
from programs.styles_program import HOME, READ, STANDBY, WRITE, Switches, append, call_dynamodb, connect, operation

TABLE = "orders"
CHARGE, BALANCE, REFUND = "charge", "balance", "refund"
MIX = CHARGE, BALANCE, CHARGE, REFUND, CHARGE, BALANCE
ARRIVAL_S = 0.08
CALLS, USERS = Switches([], timeout_s=0.5), Switches([], timeout_s=30)
BREAKER_OPEN_S = 0.7


@dataclasses.dataclass
class Traits:
    service: bool = False
    crosses: bool = True  # after a failed call it tries the other Region; a service may leave that to the load balancer
    # The styles.
    breaker: int = 0  # so many failures reach the users before a circuit breaker opens
    hedge_s: float = 0  # after this time, the same request also goes to the other Region
    new_keys: bool = False  # it retries in the same Region too, and each try has its own key
    cold_s: float = 0  # the first users wait so long
    pause_s: float = 0  # if not 0, there is only one user, who pauses so long after an error
    # The defects.
    reads_at_home: bool = False
    backlog_s: float = 0  # one worker serves all users, tries the home first, and loses this time at each failure
    drops_every: int = 0  # each n-th write has a single try, and a service hides its failure
    flap_s: float = 0  # the health check passes for this time whatever happens, and then works for this time
    dead_status: int = 0  # the status of a refund that the home cannot take


def spawn(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


class Shop:
    def __init__(self, traits, region):
        self.traits, self.own = traits, region
        self.first, self.second = (HOME, STANDBY) if region == HOME or traits.backlog_s else (STANDBY, HOME)
        self.worker = threading.Lock() if traits.backlog_s else contextlib.nullcontext()
        self.warm_at, self.failures, self.open_until = None, 0, 0
        self.writes = itertools.count(1)

    def call(self, region, route, key):
        return call_dynamodb(CALLS, region, key, READ if route == BALANCE else WRITE, [TABLE]) == 200

    def is_blind(self):
        """Whether a flapping health check now passes, even for a Region that fails."""
        return self.traits.flap_s and time.monotonic() / self.traits.flap_s % 2 < 1

    def is_healthy(self):
        return self.traits.drops_every or self.is_blind() or self.call(self.own, BALANCE, "health")

    def try_first(self, route, key):
        keys = [f"{key}-{attempt}" for attempt in range(2)] if self.traits.new_keys else [key]
        if any(self.call(self.first, route, key) for key in keys):
            return True
        time.sleep(self.traits.backlog_s)
        return False

    def try_through_breaker(self, route, key):
        """Returns whether the first Region served the user, or None if the user gets its error."""
        if time.monotonic() < self.open_until:
            return False
        if self.try_first(route, key):
            return True
        self.failures += 1
        if self.failures <= self.traits.breaker:
            return None
        self.open_until = time.monotonic() + BREAKER_OPEN_S
        return False

    def hedge(self, route, key):
        results = queue.SimpleQueue()
        spawn(lambda: results.put(self.try_first(route, key)))
        with contextlib.suppress(queue.Empty):
            return results.get(timeout=self.traits.hedge_s) or self.call(self.second, route, key)
        spawn(lambda: results.put(self.call(self.second, route, key)))
        return results.get() or results.get()

    def fail_over(self, route, key):
        traits = self.traits
        if traits.hedge_s:
            return self.hedge(route, key)
        crosses = traits.crosses and not self.is_blind()
        served = self.try_through_breaker(route, key) if traits.breaker else self.try_first(route, key)
        return bool(served or served is False and crosses and self.call(self.second, route, key))

    def handle(self, route, key):
        """Returns the status for the user, and whether the work was done."""
        traits = self.traits
        self.warm_at = self.warm_at or time.monotonic() + traits.cold_s * (self.own == HOME)
        time.sleep(max(0, self.warm_at - time.monotonic()))
        with self.worker:
            if route == BALANCE and traits.reads_at_home:
                done = self.call(HOME, route, key)
            elif route == REFUND and traits.dead_status:
                done = self.own == HOME and self.call(HOME, route, key)
                return 200 if done else traits.dead_status, done
            elif route != BALANCE and traits.drops_every and next(self.writes) % traits.drops_every == 0:
                return 200, self.call(self.first, route, key)
            else:
                done = self.fail_over(route, key)
        return 200 if done else 500, done


def serve(shop):
    class Handler(http.server.BaseHTTPRequestHandler):
        def respond(self):
            began, (route, _, key) = time.monotonic(), self.path[1:].partition("/")
            status, done = shop.handle(route, key) if key else (200 if shop.is_healthy() else 500, True)
            body = json.dumps({"done": done, "held": [began, time.monotonic()]}).encode()
            with contextlib.suppress(OSError):  # the user has left
                self.send_response_only(status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

        do_GET = do_POST = respond

    http.server.ThreadingHTTPServer.request_queue_size = 128
    http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()


def ask_service(route, key):
    """Returns whether the work was done, and when an instance held the request."""
    with connect("TIDEMARK_SERVICE_URL", None, USERS) as client, contextlib.suppress(Unknown, ValueError):
        return json.loads(client.http("GET" if route == BALANCE else "POST", f"/{route}/{key}")[2])
    return {"done": False}


def ask_shop(shop, route, key):
    with operation(os.environ.get("TIDEMARK_OPERATIONS"), key, route) as line:
        began = time.monotonic()
        line["ok"] = shop.handle(route, key)[1]
        return {"done": line["ok"], "held": [began, time.monotonic()]}


def be_user(shop, number):
    route, key = MIX[number % len(MIX)], str(number)
    append("record.ndjson", user=number, arrived=time.monotonic())
    result = ask_service(route, key) if shop.traits.service else ask_shop(shop, route, key)
    append("record.ndjson", user=number, left=time.monotonic(), **result)
    return result["done"]


def main():
    traits = Traits(**json.loads(Path("traits.json").read_text()))
    if sys.argv[1:] == ["serve"]:
        serve(Shop(traits, os.environ["AWS_REGION"]))
    shop = Shop(traits, HOME)
    for number in itertools.count():
        if not traits.pause_s:
            spawn(be_user, shop, number)
        elif not be_user(shop, number):
            time.sleep(traits.pause_s)
        time.sleep(ARRIVAL_S)


if __name__ == "__main__":
    main()
