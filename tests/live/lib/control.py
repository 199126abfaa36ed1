# SPDX-License-Identifier: Apache-2.0
"""Calls the control API of a cluster."""

import json
import os

from lib.cluster import Client


def ask(cluster, method, path, body=None, status=200):
    """The answer of the control API. With status=None, its status too."""
    client = Client(None, cluster.control_port)
    try:
        got, _, content = client.http(method, path, b"" if body is None else json.dumps(body))
    finally:
        client.close()
    answer = json.loads(content) if content else None
    assert status in (None, got), (method, path, got, answer)
    return answer if status else (got, answer)


def reset(cluster):
    return ask(cluster, "POST", "/v1/reset")


def data_of(cluster, *names):
    return os.path.join(cluster.data, "regions", *names)


def control(cluster, method, path, body=None, status=200):
    return ask(cluster, method, f"/v1/{path}", body, status)
