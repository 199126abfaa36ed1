# SPDX-License-Identifier: Apache-2.0
"""The base of the tests of tables that have a KMS key."""

from pathlib import Path

from lib import notes
from lib.aws_call import ServiceTest
from lib.cluster import EUROPE, USA, wait_until

INACCESSIBLE = "INACCESSIBLE_ENCRYPTION_CREDENTIALS"


class KeyTest(ServiceTest):
    service, regions = "KMS", (USA, EUROPE)

    def key(self, region=USA, **members):
        return self.call("createKey", region, **members)["KeyMetadata"]["Arn"]

    def create(self, key, table="orders"):
        self.client().create(table, SSESpecification={"SSEType": "KMS", "KMSMasterKeyId": key})

    def fails(self, region=USA, text="DisabledException"):
        self.refused("ValidationException", text, self.client(region).get, self.table, pk="a")

    def lost(self):
        return self.helper.request("GET", "/v1/lost")["lost"]

    def report(self, *options, status=0):
        """Also makes the page, in self.page."""
        self.page = Path(self.file({}))
        report = self.cluster.command("report", "--json", "--out", self.page, *options, status=status)
        notes.check_explained(report)
        return report

    def wait_status(self, region, status):
        wait_until(status, lambda: self.client(region).describe(self.table)["TableStatus"] == status)
