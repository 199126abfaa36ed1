#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""kill -9 of a Region that carries out transfers between accounts: no money appears or disappears.

Each client moves money by transactions, and counts them in an item of its own within the same transaction.
A request without an answer is sent again with its token until there is one. So the test knows what became of
every transfer, and what each account must hold to the last unit: a transfer that was lost, done twice or done by
halves shows there. Between the transfers the clients read all accounts by one transaction, whose sum must be right
at any time.

TIDEMARK_BANK_ROUNDS and TIDEMARK_BANK_TRANSFERS (in each round) set the size, TIDEMARK_SEED the choice of transfers
and the moments of the kills; the whole run is 20 rounds of 1,000 transfers."""

import os
import random
import threading
import time

from lib.cluster import EUROPE, USA, ApiError, Client, ClusterTest, Unknown, main, wait_until

ROUNDS = int(os.environ.get("TIDEMARK_BANK_ROUNDS", "3"))
TRANSFERS = int(os.environ.get("TIDEMARK_BANK_TRANSFERS", "300"))
SEED = int(os.environ.get("TIDEMARK_SEED", "0")) or random.SystemRandom().randrange(1, 1 << 31)
ACCOUNTS, CLIENTS, BALANCE, SUMS_PER_ROUND = 20, 32, 1000, 10


def account(number):
    return f"account-{number}"


class Teller(threading.Thread):
    """One client: transfers, and sums over all accounts."""

    def __init__(self, table, port, name, seed):
        super().__init__(name=name, daemon=True)
        self.table, self.port, self.rng = table, port, random.Random(seed)
        self.may_run, self.over, self.trouble = threading.Event(), False, None
        self.lock = threading.Lock()
        self.moved = [0] * ACCOUNTS  # by transfers that succeeded
        self.transfers = self.cancelled = self.sent_again = self.sums = 0

    def run(self):
        client = Client(USA, self.port, timeout=20)
        try:
            while self.may_run.wait() and not self.over:
                with self.lock:
                    if not self.may_run.is_set():
                        continue  # the round has just ended
                    if self.rng.random() < 0.2:
                        self.sum(client)
                    else:
                        self.transfer(client)
        except Exception as error:  # pylint: disable=broad-except
            self.trouble = error
        finally:
            client.close()

    def transfer(self, client):
        source, target = self.rng.sample(range(ACCOUNTS), 2)
        amount = self.rng.randrange(1, 100)
        if not self.until_answered(client, [
                self.change(account(source), "SET n = n - :x", amount, "n >= :x"),
                self.change(account(target), "SET n = n + :x", amount, "attribute_exists(n)"),
                self.change(self.name, "ADD transfers :x", 1)]):
            self.cancelled += 1
            return
        self.transfers += 1
        self.moved[source] -= amount
        self.moved[target] += amount

    def change(self, key, expression, number, condition=None):
        update = {"TableName": self.table, "Key": {"pk": {"S": key}}, "UpdateExpression": expression,
                  "ExpressionAttributeValues": {":x": {"N": str(number)}}}
        if condition:
            update["ConditionExpression"] = condition
        return {"Update": update}

    def until_answered(self, client, actions):
        """Whether the transaction succeeded: there is an answer to everything in the end."""
        token = f"{self.name}-{self.rng.randrange(1 << 62)}"
        while True:
            try:
                client.call("TransactWriteItems", TransactItems=actions, ClientRequestToken=token)
                return True
            except ApiError as error:
                if error.type == "TransactionCanceledException":
                    return False
                if error.status < 500 and error.type != "TransactionInProgressException":
                    raise
            except Unknown:
                pass
            self.sent_again += 1
            time.sleep(0.005)  # the Region is down: do not spin on refused connections
            if self.over:
                raise AssertionError(f"{self.name}: a transfer was never answered")

    def sum(self, client):
        gets = [{"Get": {"TableName": self.table, "Key": {"pk": {"S": account(n)}}}} for n in range(ACCOUNTS)]
        try:
            answer = client.call("TransactGetItems", TransactItems=gets)
        except Unknown:
            return
        except ApiError as error:
            if error.status < 500 and error.type != "TransactionCanceledException":
                raise
            return
        total = sum(int(response["Item"]["n"]["N"]) for response in answer["Responses"])
        if total != ACCOUNTS * BALANCE:
            raise AssertionError(f"a transaction read accounts that hold {total} in all")
        self.sums += 1


class Bank(ClusterTest):
    regions = (USA, EUROPE)

    def test_no_money_appears_or_disappears(self):
        print(f"seed {SEED}: {ROUNDS} rounds, {TRANSFERS} transfers in each")
        rng = random.Random(SEED)
        table = self.cluster.make_global(self.table)
        self.client(USA).call("TransactWriteItems", TransactItems=[
            {"Put": {"TableName": table, "Item": {"pk": {"S": account(n)}, "n": {"N": str(BALANCE)}}}}
            for n in range(ACCOUNTS)])
        tellers = [Teller(table, self.cluster.port(USA), f"teller-{n}", rng.random()) for n in range(CLIENTS)]
        for teller in tellers:
            teller.start()
        try:
            for _ in range(ROUNDS):
                self.one_round(tellers, rng)
                self.check_accounts(tellers, self.client(USA).scan(table))
        finally:
            for teller in tellers:
                teller.over = True
                teller.may_run.set()
                teller.join(60)
        self.check_accounts(tellers, self.cluster.wait_converged(table))
        self.assertEqual([c for c in self.cluster.conflicts() if c["table"] == table], [])
        print(", ".join(f"{sum(getattr(t, name) for t in tellers)} {name.replace('_', ' ')}"
                        for name in ("transfers", "cancelled", "sent_again", "sums")))

    def one_round(self, tellers, rng):
        """The kill falls at a count of transfers, not at a time of the clock."""
        def done():
            for teller in tellers:
                if teller.trouble:
                    self.fail(f"{teller.name}: {teller.trouble!r}")
            return sum(t.transfers for t in tellers)

        begin, sums = done(), sum(t.sums for t in tellers)
        kill_at = begin + rng.randrange(TRANSFERS)
        for teller in tellers:
            teller.may_run.set()
        wait_until("the clients have moved enough", lambda: done() >= kill_at, deadline=300, poll=0.001)
        self.cluster.command("region", "kill", USA)
        self.cluster.command("region", "restart", USA)
        wait_until("the clients have moved enough, and read the sum",
                   lambda: done() >= begin + TRANSFERS and sum(t.sums for t in tellers) >= sums + SUMS_PER_ROUND,
                   deadline=300, poll=0.001)
        for teller in tellers:
            teller.may_run.clear()
        for teller in tellers:
            with teller.lock:  # what was under way has ended
                pass
        done()

    def check_accounts(self, tellers, items):
        held = {i["pk"]["S"]: i for i in items}
        balances = [int(held[account(n)]["n"]["N"]) for n in range(ACCOUNTS)]
        self.assertEqual(balances, [BALANCE + sum(t.moved[n] for t in tellers) for n in range(ACCOUNTS)])
        self.assertEqual(sum(balances), ACCOUNTS * BALANCE)
        for teller in tellers:
            counted = int(held[teller.name]["transfers"]["N"]) if teller.name in held else 0
            self.assertEqual(counted, teller.transfers, f"{teller.name}: transfers are missing, or were done twice")


class BankFsync(Bank):
    durability = "fsync"


if __name__ == "__main__":
    main()
