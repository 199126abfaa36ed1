#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Transactions by boto3 and the AWS CLI, unchanged but for the endpoint, on a global table over two Regions: all
or nothing in the Region that was asked, each item for itself in the other."""

import json
import os
import threading
import unittest

from lib.aws_cli import CliTest, CommandFailed
from lib.cluster import EUROPE, JAPAN, REGIONS, USA, ClusterTest, item, main, wait_until
from lib.sessions import new_session

try:
    import boto3
    from botocore.config import Config
    from botocore.exceptions import ClientError
except ImportError:
    boto3 = None

os.environ.update(AWS_ACCESS_KEY_ID="AKIDEXAMPLE", AWS_SECRET_ACCESS_KEY="secret")
HOLD_MS = 2000


class Transactions(ClusterTest):
    regions = REGIONS

    def hold(self, ms):
        status, _, content = self.client(USA).http("PUT", "/tidemark/transaction-hold", json.dumps({"ms": ms}),
                                                   {"Content-Type": "application/json"})
        self.assertEqual((status, json.loads(content)), (200, {"ms": ms}))

    def put(self, **attributes):
        return {"Put": {"TableName": self.table, "Item": item(**attributes)}}

    def get(self, key):
        return {"Get": {"TableName": self.table, "Key": item(pk=key)}}


@unittest.skipUnless(boto3, "boto3 is not installed (python3-boto3)")
class Boto3(Transactions):
    def dynamodb(self, region=USA):
        return new_session().client("dynamodb", region_name=region, endpoint_url=self.cluster.endpoint(),
                                    config=Config(retries={"total_max_attempts": 1}))

    def cancelled(self, function, **members):
        """The codes of the reasons."""
        with self.assertRaises(ClientError) as caught:
            function(**members)
        error = caught.exception.response
        self.assertEqual(error["Error"]["Code"], "TransactionCanceledException")
        codes = [reason["Code"] for reason in error["CancellationReasons"]]
        self.assertEqual(error["Error"]["Message"], "Transaction cancelled, please refer cancellation reasons for "
                                                    f"specific reasons [{', '.join(codes)}]")
        return codes

    def test_all_or_nothing(self):
        self.cluster.make_global(self.table, (USA, EUROPE))
        usa = self.dynamodb()
        first = [self.put(pk="a", v=1), self.put(pk="b", v=1)]
        answer = usa.transact_write_items(TransactItems=first, ReturnConsumedCapacity="TOTAL")
        self.assertEqual(answer["ConsumedCapacity"],
                         [{"TableName": self.table, "CapacityUnits": 4.0, "WriteCapacityUnits": 4.0}])
        second = [self.put(pk="a", v=2), self.put(pk="b", v=2)]
        second[1]["Put"]["ConditionExpression"] = "attribute_not_exists(pk)"
        self.assertEqual(self.cancelled(usa.transact_write_items, TransactItems=second),
                         ["None", "ConditionalCheckFailed"])
        shown = usa.transact_get_items(TransactItems=[self.get("a"), self.get("none"), self.get("b")])["Responses"]
        self.assertEqual(shown, [{"Item": item(pk="a", v=1)}, {}, {"Item": item(pk="b", v=1)}])
        self.assertEqual(self.cluster.wait_converged(self.table, (USA, EUROPE)),
                         [item(pk="a", v=1), item(pk="b", v=1)])

    def test_a_request_sent_again_is_done_once(self):
        self.cluster.make_global(self.table, (USA, EUROPE))
        add = {"Update": {"TableName": self.table, "Key": item(pk="a"), "UpdateExpression": "ADD n :one",
                          "ExpressionAttributeValues": {":one": {"N": "1"}}}}
        for _ in range(3):
            self.dynamodb().transact_write_items(TransactItems=[add], ClientRequestToken="once")
        self.assertEqual(self.client(USA).get(self.table, pk="a"), item(pk="a", n=1))
        usa = self.dynamodb()
        with self.assertRaises(usa.exceptions.IdempotentParameterMismatchException):
            usa.transact_write_items(TransactItems=[self.put(pk="b")], ClientRequestToken="once")
        # A token is known where it was used.
        wait_until("the item is there", lambda: self.client(EUROPE).get(self.table, pk="a"))
        self.dynamodb(EUROPE).transact_write_items(TransactItems=[add], ClientRequestToken="once")
        self.assertEqual(self.client(EUROPE).get(self.table, pk="a"), item(pk="a", n=2))

    def test_others_meet_a_transaction(self):
        self.client(USA).create(self.table)
        usa = self.dynamodb()
        usa.put_item(TableName=self.table, Item=item(pk="a", v=1))
        self.hold(HOLD_MS)
        self.addCleanup(self.hold, 0)
        running = threading.Thread(target=lambda: self.dynamodb().transact_write_items(
            TransactItems=[self.put(pk="a", v=2), self.put(pk="b", v=2)]))
        running.start()

        def refused():
            try:
                usa.put_item(TableName=self.table, Item=item(pk="b", v=3))
            except usa.exceptions.TransactionConflictException as error:
                return str(error)
            return None

        # Until it has begun, a write succeeds.
        self.assertIn("Transaction is ongoing for the item", wait_until("a write is refused", refused))
        self.assertEqual(self.cancelled(usa.transact_write_items,
                                        TransactItems=[self.put(pk="c", v=3), self.put(pk="a", v=3)]),
                         ["None", "TransactionConflict"])
        self.assertEqual(self.cancelled(usa.transact_get_items, TransactItems=[self.get("a")]),
                         ["TransactionConflict"])
        left = usa.batch_write_item(RequestItems={self.table: [
            {"PutRequest": {"Item": item(pk="a", v=3)}}, {"PutRequest": {"Item": item(pk="d", v=3)}}]})
        self.assertEqual(left["UnprocessedItems"], {self.table: [{"PutRequest": {"Item": item(pk="a", v=3)}}]})
        self.assertEqual(usa.get_item(TableName=self.table, Key=item(pk="a"))["Item"], item(pk="a", v=1))
        running.join()
        usa.put_item(TableName=self.table, Item=item(pk="b", v=4))
        self.assertEqual(self.client(USA).get(self.table, pk="a"), item(pk="a", v=2))
        self.assertEqual(self.client(USA).get(self.table, pk="b"), item(pk="b", v=4))

    def test_each_item_for_itself_elsewhere(self):
        """A later write in the other Region takes one item from the transaction, and the ledger names it."""
        self.cluster.make_global(self.table, (USA, EUROPE))
        self.cluster.cut_both(USA, EUROPE)
        self.dynamodb().transact_write_items(TransactItems=[self.put(pk="a", v=1), self.put(pk="b", v=1)])
        self.dynamodb(EUROPE).transact_write_items(TransactItems=[self.put(pk="b", v=2), self.put(pk="c", v=2)])
        self.cluster.heal_both(USA, EUROPE)
        self.assertEqual(self.cluster.wait_converged(self.table, (USA, EUROPE)),
                         [item(pk="a", v=1), item(pk="b", v=2), item(pk="c", v=2)])
        lost = wait_until("the lost write is told", lambda: [
            entry for entry in self.cluster.conflicts() if entry["table"] == self.table])
        self.assertEqual({json.dumps(entry["key"], sort_keys=True) for entry in lost},
                         {json.dumps(item(pk="b"), sort_keys=True)})

    def test_strong_tables_refuse(self):
        self.client(USA).create(self.table + "-plain")
        self.cluster.make_strong(self.table, (USA, EUROPE, JAPAN))
        plain = {"Put": {"TableName": self.table + "-plain", "Item": item(pk="a")}}
        for call in (lambda: self.dynamodb().transact_write_items(TransactItems=[plain, self.put(pk="a")]),
                     lambda: self.dynamodb().transact_get_items(TransactItems=[self.get("a")])):
            with self.assertRaises(ClientError) as caught:
                call()
            self.assertEqual(caught.exception.response["Error"], {
                "Code": "ValidationException",
                "Message": "Transactional operations are not supported for global tables with "
                           "MultiRegionConsistency set to STRONG."})
        self.assertIsNone(self.client(USA).get(self.table + "-plain", pk="a"))


class Cli(Transactions, CliTest):
    def test_two_regions(self):
        self.cluster.make_global(self.table, (USA, EUROPE))
        self.aws(USA, "transact-write-items", transact_items=[self.put(pk="a", v=1), self.put(pk="b", v=1)])
        check = {"ConditionCheck": {"TableName": self.table, "Key": item(pk="a"),
                                    "ConditionExpression": "attribute_not_exists(pk)"}}
        with self.assertRaisesRegex(CommandFailed,
                                    r"TransactionCanceledException.*\[None, ConditionalCheckFailed\]"):
            self.aws(USA, "transact-write-items", transact_items=[self.put(pk="c", v=1), check])
        for region in (USA, EUROPE):
            wait_until(f"{region} has both", lambda: self.aws(
                region, "transact-get-items", transact_items=[self.get("a"), self.get("b")])["Responses"] ==
                [{"Item": item(pk="a", v=1)}, {"Item": item(pk="b", v=1)}])
        self.assertEqual(len(self.cluster.wait_converged(self.table, (USA, EUROPE))), 2)


if __name__ == "__main__":
    main()
