# SPDX-License-Identifier: Apache-2.0
"""Runs many commands of the AWS CLI, whose imports take most of a command's time. Each gets a new session.
A line of input has the arguments, and a line of output the exit code and both streams, all in JSON."""

import contextlib
import io
import json
import sys

from awscli.clidriver import AWSCLIEntryPoint

for line in sys.stdin:
    with contextlib.redirect_stdout(io.StringIO()) as output, contextlib.redirect_stderr(io.StringIO()) as errors:
        status = AWSCLIEntryPoint().main(json.loads(line))
    print(json.dumps([status, output.getvalue(), errors.getvalue()]), flush=True)
