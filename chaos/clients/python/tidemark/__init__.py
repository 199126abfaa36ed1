# SPDX-License-Identifier: Apache-2.0
"""DynamoDB global tables on your own machine: start a cluster from a test, break it, and see what was lost.

    with tidemark.start(regions=["us-east-1", "eu-west-1"]) as cluster:
        cluster.kill("us-east-1")
"""

from ._cluster import Cluster, Fault, RequestFault
from ._error import TidemarkError, TidemarkWarning
from ._lambda import LambdaContext
from ._load import load
from ._operations import operation
from ._report import Report, TableReport
from ._start import Homes, attach, start
from ._trigger import Delivery, Trigger

__version__ = "0.9.0"
__all__ = ["Cluster", "Delivery", "Fault", "Homes", "LambdaContext", "Report", "RequestFault", "TableReport",
           "TidemarkError", "TidemarkWarning", "Trigger", "attach", "load", "operation", "start"]
