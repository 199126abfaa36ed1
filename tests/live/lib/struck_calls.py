# SPDX-License-Identifier: Apache-2.0
"""What the tests of faults at one request share: boto3 at the front door with a record of its tries, and a replay."""

import contextlib
import sys

import boto3
from botocore.config import Config

from lib.cluster import ROOT, USA, ClusterTest

sys.path.insert(0, f"{ROOT}/chaos/clients/python")
import tidemark  # noqa: E402


def key(pk):
    return {"pk": {"S": pk}}


class StruckCalls(ClusterTest):
    """Each test ends with a reset. `tries` has the status of each request that boto3 has sent, or None."""

    def setUp(self):
        self.helper = tidemark.attach(self.cluster.control)
        self.tries = []
        self.addCleanup(self.helper.reset)
        self.addCleanup(self.cluster.command, "request", "clear")
        self.addCleanup(self.cluster.clients.__dict__.clear)

    def sdk(self, region=USA, retries=2):
        client = boto3.client("dynamodb", region, endpoint_url=self.cluster.endpoint(), aws_access_key_id="key",
                              aws_secret_access_key="secret", config=Config(retries={"max_attempts": retries}))
        client.meta.events.register("response-received", lambda response_dict, **_: self.tries.append(
            response_dict and response_dict["status_code"]))
        return client

    def strike(self, *words):
        self.tries.clear()
        return self.cluster.command("request", *words).strip()

    def hits(self):
        return [fault["hits"] for fault in self.cluster.command("request", "list", "--json")["faults"]]

    def keys(self, table, region=USA):
        """Read beside the front door, so that no fault strikes it."""
        return sorted(item["pk"]["S"] for item in self.client(region).scan(table))

    @contextlib.contextmanager
    def replay(self, story, end="failed", **options):
        """The block is the only run of a search. Afterwards the value has the search's report."""
        report = {}
        self.helper.request("POST", "/v1/explore", {"replay": story, "restarts": True, **options})
        try:
            self.assertEqual(self.helper.request("POST", "/v1/explore/next")["story"], story)
            self.cluster.clients.__dict__.clear()
            self.tries.clear()
            yield report
            self.helper.request("POST", "/v1/explore/result", {"end": end})
            self.assertTrue(self.helper.request("POST", "/v1/explore/next")["done"])
            report.update(self.helper.request("GET", "/v1/explore"))
        finally:
            self.helper.request("DELETE", "/v1/explore")
            self.cluster.clients.__dict__.clear()
