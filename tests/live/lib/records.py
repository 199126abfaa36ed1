# SPDX-License-Identifier: Apache-2.0
"""A template with a failover pair of records, and a runbook for its routing controls."""

from lib.cluster import EUROPE, USA

# Switches the failed Region's control off. It finds that control by its place in ARC's list.
EVACUATE = """
import json, os, urllib.request
def call(operation, **members):
    return json.load(urllib.request.urlopen(urllib.request.Request(
        os.environ["TIDEMARK_ENDPOINT"], json.dumps(members).encode(),
        {"X-Amz-Target": "ToggleCustomerAPI." + operation, "Content-Type": "application/x-amz-json-1.0"})))
control = call("ListRoutingControls")["RoutingControls"][0]
call("UpdateRoutingControlState", RoutingControlArn=control["RoutingControlArn"], RoutingControlState="Off")
"""


def resource(kind, **properties):
    return {"Type": f"AWS::Route53::{kind}", "Properties": properties}


def plain_template(label, primary=USA, secondary=EUROPE, **config):
    """Has the names of the CDK's resources, without their dashes."""
    resources = {}
    for name, region, role in ("Usa", primary, "PRIMARY"), ("Europe", secondary, "SECONDARY"):
        own = {"api": {"Type": "HTTP", "FullyQualifiedDomainName": f"{region}.test", "ResourcePath": "/get/health"},
               "control": {"Type": "RECOVERY_CONTROL", "RoutingControlArn": f"arn:aws:a/routingcontrol/{name}"}}
        resources[f"{name}{label}check"] = resource("HealthCheck", HealthCheckConfig=own[label] | config)
        resources[name + label] = resource(
            "RecordSet", Name=f"{label}.example.com", Type="CNAME", TTL=30, SetIdentifier=name, Failover=role,
            ResourceRecords=[f"{region}.test"], HealthCheckId={"Ref": f"{name}{label}check"})
    return {"Resources": resources}
