# SPDX-License-Identifier: Apache-2.0
"""Clients for replication/store_test.py that keep their own ledger of what a Region has told them."""

import itertools
import secrets
import threading
import time

from lib.cluster import ApiError, Unknown, item, wait_until

TABLE = "ledger"


class Clients:
    """Threads that call `step` until the end of a `with` block. A thread's exception fails that block."""

    def __init__(self, region, count, pause):
        self.region, self.pause = region, pause
        self.over, self.troubles = threading.Event(), []
        self.threads = [threading.Thread(target=self._run, args=(n,), daemon=True) for n in range(count)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, failure, *_):
        self.over.set()
        if not failure:
            for thread in self.threads:
                thread.join()
            assert not self.troubles, self.troubles

    def _run(self, name):
        client = self.region.client()
        try:
            for number in itertools.count():
                self.step(client, name, number)
                if self.over.wait(self.pause if client.connection else max(self.pause, 0.02)):
                    return
        except Exception as error:
            self.troubles.append(error)
        finally:
            client.close()

    def step(self, client, name, number):
        raise NotImplementedError


class Writers(Clients):
    """Each write has a key of its own, so that no later write can hide its loss.

    A write is acknowledged, refused because the disk is full, or unknown."""

    def __init__(self, region, count, pause, pad_bytes=100):
        super().__init__(region, count, pause)
        self.pad_bytes, self.run = pad_bytes, secrets.token_hex(4)
        self.sent, self.acknowledged, self.refused = {}, [], []
        self.times = []  # of each acknowledgement

    def step(self, client, name, number):
        key = f"{self.run}-{name}-{number}"
        self.sent[key] = item(pk=key, pad=secrets.token_hex(self.pad_bytes // 2))
        try:
            client.call("PutItem", TableName=TABLE, Item=self.sent[key])
        except Unknown:
            return
        except ApiError as error:
            if error.status < 500:
                raise
            if "is full: nothing was written" in error.message:
                self.refused.append(key)
            return
        self.acknowledged.append(key)
        self.times.append(time.monotonic())

    def wait_for(self, count):
        """Until so many more writes are acknowledged. Answers that are on their way do not count."""
        goal = len(self.acknowledged) + len(self.threads) + count
        wait_until(f"{count} more writes are acknowledged", lambda: self.troubles or len(self.acknowledged) >= goal
                   or not self.region.supervisor.is_alive())
        assert len(self.acknowledged) >= goal, f"{self.troubles}, exits {self.region.exits}:\n{self.region.log()}"

    def longest_stall(self):
        times = sorted(self.times)
        return max(later - earlier for earlier, later in zip(times, times[1:]))

    def check(self, region):
        """Restarts the Region first, so that the items come from the server. Gives the figure."""
        region.kill()
        found = {image["pk"]["S"]: image for image in region.start().client().scan(TABLE)
                 if image["pk"]["S"].startswith(self.run)}
        missing = [key for key in self.acknowledged if key not in found]
        assert not missing, f"{len(missing)} acknowledged writes are missing: {missing[:10]}\n{region.log()}"
        assert not found.keys() & self.refused, f"refused writes took effect: {found.keys() & self.refused}"
        assert all(self.sent[key] == image for key, image in found.items()), "an item is not as it was sent"
        return f"0 of {len(self.acknowledged):,} acknowledged writes missing"


class Register:
    """One item whose number only grows. A read is old if it is below a number that was acknowledged before it began."""

    REQUEST = {"TableName": TABLE, "Key": item(pk="register"), "ConsistentRead": True}

    def __init__(self):
        self.acknowledged = 0

    def raise_at(self, region):
        region.client().put(TABLE, pk="register", n=self.acknowledged + 1)
        self.acknowledged += 1

    def read(self, client):
        return int(client.call("GetItem", **self.REQUEST)["Item"]["n"]["N"])


class Readers(Clients):
    def __init__(self, region, register, count, pause):
        super().__init__(region, count, pause)
        self.register, self.answers, self.old = register, [], []

    def step(self, client, name, number):
        floor = self.register.acknowledged
        try:
            found = self.register.read(client)
        except Unknown:
            return
        self.answers.append(found)
        if found < floor:
            self.old.append(found)
