# SPDX-License-Identifier: Apache-2.0
"""A cluster with stacks_service.py in two Regions, and its users."""

import json
import shlex
import sys

from lib import notes
from lib.cluster import EUROPE, ROOT, USA, Client, Cluster, Unknown, wait_until

SERVICE = shlex.join([sys.executable, "-S", f"{ROOT}/tests/live/programs/stacks_service.py"])
TABLES = f"{ROOT}/docs/examples/shop/tables.yaml"
# Only for checks that connect: they pass however busy the machine is. At this interval, 15 checkers would be costly.
QUICK = "quick,interval=100ms,checkers=1,threshold=2,ttl=200ms"


class Stacks(Cluster):
    def __init__(self, *options, service=SERVICE, regions=(USA, EUROPE)):
        super().__init__(regions, options=["--service", service, "--switch", "0", "--tables", TABLES, *options])

    def start(self, tries=3):
        super().start(tries)
        self.switch = int(self.ask("GET", "/v1/health")["service_url"].rpartition(":")[2])
        return self

    def ask(self, method, path, body=None, status=200):
        client = Client(None, self.control_port)
        came, _, content = client.http(method, path, b"" if body is None else json.dumps(body))
        client.close()
        assert came == status, (path, came, content)
        return json.loads(content)

    def act(self, region, verb, **more):
        return self.ask("POST", f"/v1/regions/{region}/{verb}", **more)

    def copy(self, region):
        return next(copy for copy in self.ask("GET", "/v1/status")["service"]["regions"] if copy["name"] == region)

    def wait_for(self, region, **members):
        wait_until(f"the copy in {region} has {members}", lambda: members.items() <= self.copy(region).items())

    def about(self, region):
        """Asks an instance past the load balancer."""
        return json.loads(Client(None, int(self.copy(region)["address"].rpartition(":")[2])).http("GET", "/about")[2])

    def visit(self, path="/status/200", headers=None, **options):
        """One request of a new user. Gives the Region that answered, or the status of an error, or None."""
        client = Client(None, self.switch, **options)
        try:
            status, came, _ = client.http("GET", path, headers=headers)
            return came["x-tidemark-region"] if status == 200 else status
        except Unknown:
            return None
        finally:
            client.close()

    def report(self):
        report = self.ask("GET", "/v1/live-report?format=json")
        notes.check_explained(report)
        return report
