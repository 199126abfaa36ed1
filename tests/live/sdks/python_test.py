#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The current boto3, aioboto3 and AWS's DAX client for Python, with TLS and checked signatures. Each of the ten
operations on items must give what plain HTTP gives for a twin of the table."""

import json
import subprocess
import tempfile
from pathlib import Path

from lib.cluster import DEADLINE, PROGRAMS, USA, ApiError, main
from lib.dax import SignedDaxTest, clusters
from lib.sdk_examples import ENVIRONMENT, INSTALLED, ask, needs_sdks

ADMIN = {"UserName": "admin", "AccessKeys": [{"AccessKeyId": "ADMIN", "SecretAccessKey": "secret"}],
         "Policies": [{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"}]}]}


@needs_sdks
class Python(SignedDaxTest):
    @classmethod
    def setUpClass(cls):
        users = Path(cls.enterClassContext(tempfile.TemporaryDirectory()), "users.json")
        users.write_text(json.dumps({"Users": [ADMIN]}))
        cls.options = ("--dax", f"{USA}=0", "--tls", "auto", "--auth", str(users))
        super().setUpClass()

    def compare(self, kind, venv, endpoint, ca_variable, direct=None):
        program = self.enterContext(subprocess.Popen(
            [INSTALLED / venv / "bin/python", f"{PROGRAMS}/python/call.py", kind, endpoint, USA], text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, env={**ENVIRONMENT, ca_variable: self.cluster.ca_file()}))
        self.addCleanup(program.kill)

        def call(operation, **members):
            response = json.loads(ask(program, json.dumps([operation, members]), 4 * DEADLINE))
            if "__type" in response:
                raise ApiError(400, response, {})
            return response
        self.compare_operations(call, direct or self.direct, kind)

    def test_boto3(self):
        self.compare("boto3", "boto3", self.cluster.endpoint(scheme="https"), "AWS_CA_BUNDLE")

    def test_aioboto3(self):
        self.compare("aioboto3", "aioboto3", self.cluster.endpoint(scheme="https"), "AWS_CA_BUNDLE")

    def test_dax(self):
        def direct(operation, **members):
            try:
                return self.direct(operation, **members)
            except ApiError as error:
                error.body.pop("CancellationReasons", None)  # this client does not decode them
                raise
        self.compare("dax", "boto3", clusters(self.cluster)[USA, "tidemark"]["url"], "SSL_CERT_FILE", direct)


if __name__ == "__main__":
    main()
