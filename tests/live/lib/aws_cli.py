# SPDX-License-Identifier: Apache-2.0
"""Runs commands of the AWS CLI against a cluster, all in one process."""

import functools
import json
import os
import subprocess
import sys
import unittest

from lib.cluster import PROGRAMS, ClusterTest

# Debian's, where there are several: some machines shadow it by a wrapper that starts another Python.
AWS = "/usr/bin/aws" if os.access("/usr/bin/aws", os.X_OK) else None


class CommandFailed(Exception):
    pass


@functools.cache
def cli():
    """The CLI replaces the package botocore, so it cannot share a process with boto3."""
    return unittest.enterModuleContext(subprocess.Popen(
        [sys.executable, "-Wignore", f"{PROGRAMS}/aws_cli.py"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
        text=True, env={**os.environ, "AWS_ACCESS_KEY_ID": "AKIDEXAMPLE", "AWS_SECRET_ACCESS_KEY": "secret"}))


@unittest.skipUnless(AWS, "the AWS CLI is not installed (awscli)")
class CliTest(ClusterTest):
    def aws(self, region, command, *arguments, service="dynamodb", **options):
        options = [part for name, content in options.items() for part in (
            "--" + name.replace("_", "-"),
            content if isinstance(content, str) else json.dumps(content))]
        print(json.dumps([service, command, *arguments, *options, "--region", region, "--output", "json",
                          "--endpoint-url", self.cluster.endpoint(), "--no-cli-pager"]), file=cli().stdin, flush=True)
        status, output, errors = json.loads(cli().stdout.readline())
        if status:
            raise CommandFailed(errors)
        return json.loads(output.strip() or "{}")
