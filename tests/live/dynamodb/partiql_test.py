#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""PartiQL by boto3, unchanged but for the endpoint, through the front door of a cluster."""

import os

from botocore.config import Config
from botocore.exceptions import ClientError

from lib.cluster import EUROPE, USA, ClusterTest, item, main, value
from lib.sessions import new_session

os.environ.update(AWS_ACCESS_KEY_ID="AKIDEXAMPLE", AWS_SECRET_ACCESS_KEY="secret")


class Boto3(ClusterTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        session, once = new_session(), Config(retries={"total_max_attempts": 1})
        cls.usa, cls.europe = (session.client("dynamodb", region_name=region, endpoint_url=cls.cluster.endpoint(),
                                              config=once) for region in (USA, EUROPE))

    def statement(self, text, *parameters):
        """The word TABLE stands for the test's table."""
        members = {"Parameters": [value(each) for each in parameters]} if parameters else {}
        return {"Statement": text.replace("TABLE", f'"{self.table}"'), **members}

    def insert(self, key):
        return self.statement("INSERT INTO TABLE VALUE {'pk': ?, 'n': 0}", key)

    def codes(self, *statements):
        answer = self.usa.batch_execute_statement(Statements=statements)
        return [each.get("Error", {}).get("Code") for each in answer["Responses"]], answer["ResponseMetadata"]

    def test_statements_on_a_global_table(self):
        self.cluster.make_global(self.table, (USA, EUROPE))
        self.usa.execute_statement(**self.insert("a"))
        with self.assertRaises(self.usa.exceptions.DuplicateItemException):
            self.usa.execute_statement(**self.insert("a"))
        self.assertEqual(self.codes(*map(self.insert, "abc"))[0], ["DuplicateItem", None, None])
        add = self.statement("UPDATE TABLE SET n = n + ? WHERE pk = 'b'", 5)
        for _ in range(2):
            self.usa.execute_transaction(TransactStatements=[add], ClientRequestToken="once")
        with self.assertRaises(self.usa.exceptions.TransactionCanceledException) as caught:
            self.usa.execute_transaction(TransactStatements=[add, self.insert("c")])
        self.assertEqual([each["Code"] for each in caught.exception.response["CancellationReasons"]],
                         ["None", "DuplicateItem"])

        self.cluster.wait_converged(self.table, (USA, EUROPE))
        select, pages = self.statement("SELECT * FROM TABLE WHERE pk IN [?, ?, ?] ORDER BY pk DESC", *"abc"), []
        while not pages or select["NextToken"]:
            page = (self.europe if pages else self.usa).execute_statement(**select, Limit=2)
            pages.append(page["Items"])
            select["NextToken"] = page.get("NextToken")
        self.assertEqual(pages, [[item(pk="c", n=0), item(pk="b", n=5)], [item(pk="a", n=0)]])
        metrics = self.client(USA).http("GET", "/metrics")[2].decode()
        self.assertIn('operation="BatchExecuteStatement"', metrics)
        self.assertNotIn('operation="PutItem"', metrics)

    def test_statements_on_a_strong_table(self):
        self.cluster.make_strong(self.table)
        self.usa.execute_statement(**self.insert("a"))
        read = self.statement("SELECT n FROM TABLE WHERE pk IN ['a', 'b']")
        self.assertEqual(self.europe.execute_statement(**read, ConsistentRead=True)["Items"], [item(n=0)])
        with self.assertRaisesRegex(ClientError, "Transactional operations are not supported"):
            self.usa.execute_transaction(TransactStatements=[self.insert("b")])

    def test_a_batch_goes_to_the_homes_of_its_items(self):
        self.cluster.make_global(self.table, (USA, EUROPE))
        self.cluster.command("home", self.table, f"pk=eu*:{EUROPE}", USA, "--mode", "forward")
        codes, metadata = self.codes(self.insert("us-1"), self.insert("eu-1"))
        self.assertEqual(codes, [None, None])
        self.assertIn(f"{USA} to {EUROPE}", metadata["HTTPHeaders"]["x-tidemark-forwarded"])
        self.assertEqual(self.client(EUROPE).get(self.table, pk="eu-1"), item(pk="eu-1", n=0))

    def test_throttling_strikes_single_statements(self):
        self.client(USA).create(self.table)
        self.cluster.command("api", "throttle", USA, "--table", self.table, "--percent", "50")
        self.addCleanup(self.cluster.command, "api", "heal", USA)
        keys = [str(n) for n in range(25)]
        codes, _ = self.codes(*map(self.insert, keys))
        self.assertEqual(len(set(codes)), 2, codes)
        self.cluster.command("api", "heal", USA)
        self.assertCountEqual([each["pk"]["S"] for each in self.client(USA).scan(self.table)],
                              [key for key, code in zip(keys, codes) if code is None])


if __name__ == "__main__":
    main()
