# SPDX-License-Identifier: Apache-2.0
"""A cluster whose clocks stand still and move by whole minutes, for the tests of alarms and auto scaling."""

import json
import time

from lib.cluster import EUROPE, USA, ApiError, Client, Cluster

CLOUDWATCH, SCALING = "GraniteServiceVersion20100801", "AnyScaleFrontendService"


class Minutes(Cluster):
    def __init__(self, *options, regions=(USA, EUROPE), **more):
        super().__init__(regions, options=options, **more)
        self.minute = {}

    def api(self, method, path, **body):
        client = Client(USA, self.control_port)
        status, _, content = client.http(method, path, json.dumps(body).encode() if body else b"",
                                         {"content-type": "application/json"})
        client.close()
        assert status == 200, content
        return json.loads(content)

    def aws(self, service, operation, region=USA, **members):
        status, headers, content = self.client(region, through_door=True).http(
            "POST", "/", json.dumps(members).encode(),
            {"host": f"{region}.localhost", "x-amz-target": f"{service}.{operation}",
             "content-type": "application/x-amz-json-1.1"})
        if status != 200:
            raise ApiError(status, json.loads(content), headers)
        return json.loads(content)

    def tick(self, *regions, minutes=1):
        """Stops these clocks early in a later minute, and returns when the minutes before are evaluated."""
        for region in regions:
            self.minute[region] = self.minute.get(region, int(time.time()) // 60) + minutes
            self.api("POST", f"/v1/regions/{region}/clock", rate_ppm=-1000000,
                     offset_ms=int((self.minute[region] * 60 + 5 - time.time()) * 1000))
            self.alarms(region)

    def alarms(self, region=USA, **members):
        found = self.aws(CLOUDWATCH, "DescribeAlarms", region, MaxRecords=100, **members)["MetricAlarms"]
        return {alarm["AlarmName"]: alarm for alarm in found}

    def summary(self):
        """The verdict on writes is unknown, because the tests send them to the Regions' own ports."""
        return " ".join(self.command("report", "--out", f"{self.data}/report.html", status=3).split())
