# SPDX-License-Identifier: Apache-2.0
"""Starts the command `tidemark-lambda` with the handlers of programs/handlers."""

import contextlib
import http.client
import os
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path

from lib.cluster import DEADLINE, EUROPE, PROGRAMS, ROOT, TIDEMARK, wait_until
from lib.processes import free_ports

HANDLERS = f"{PROGRAMS}/handlers"
PYTHON_PATH, NODE_COMMAND = f"{ROOT}/chaos/clients/python", f"{ROOT}/chaos/clients/node/bin/tidemark-lambda"
HEADERS = [("Content-Type", "application/json"), ("X-Twice", "1"), ("X-Twice", "2"), ("Cookie", "a=1; b=2")]
TARGET = "/orders/a%20b?x=1&x=%C3%A9&empty="


class Served(unittest.TestCase):
    """Starts the command in the folder `handlers`, and calls it."""

    handlers = HANDLERS
    maxDiff = None

    def launch(self, *words, **variables):
        self.folder, self.port = Path(self.enterContext(tempfile.TemporaryDirectory())), free_ports(1)
        self.log = self.folder / "log"
        variables = {"PYTHONPATH": PYTHON_PATH, "TIDEMARK_PROGRAMS": os.path.dirname(TIDEMARK), "PORT": str(self.port),
                     "AWS_REGION": EUROPE, **variables}
        with open(self.log, "w") as log:
            self.process = self.enterContext(subprocess.Popen([*self.command, *words], cwd=self.handlers,
                                                              stderr=log, env={**os.environ, **variables}))
        self.addCleanup(self.process.terminate)

    def serve(self, *words, **variables):
        def listens():
            assert self.process.poll() is None, self.log.read_text()
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", self.port)) == 0
        self.launch("--timeout", "30", *words, **variables)
        wait_until("the command listens", listens)
        self.connection = self.connect()

    def connect(self):
        return self.enterContext(contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, DEADLINE)))

    def send(self, method="GET", target="/", body=b"", headers=(), connection=None):
        """Returns the status, the body and the headers. A body that is a list goes in chunks."""
        connection, chunked = connection or self.connection, isinstance(body, list)
        connection.putrequest(method, target, skip_accept_encoding=True)
        for header in *headers, ("Transfer-Encoding", "chunked") if chunked else ("Content-Length", len(body)):
            connection.putheader(*header)
        connection.endheaders(body, encode_chunked=chunked)
        response = connection.getresponse()
        return response.status, response.read(), response.headers
