# SPDX-License-Identifier: Apache-2.0
"""Makes a test independent of the way it was started.

A process inherits ignored and blocked signals, the umask and the environment, and hands them on to the programs under
test. nohup ignores SIGHUP, and a shell ignores SIGINT and SIGQUIT in its background jobs. A developer's shell may name
a cluster, an AWS profile, a PostgreSQL server or a proxy, and a client would then go there."""

import os
import re
import signal
import sys

# With REWRITE, a unit test would replace the files that it should compare with.
FOREIGN_VARIABLES = re.compile(r"AWS_\w+|PG[A-Z_]+|(?i:\w+_proxy)|TIDEMARK_(UP_\w+|CONTROL|ENDPOINT|PROGRAMS|REGIONS)"
                               r"|TIDEMARK_CREDENTIALS|REWRITE|CMOCKA_\w+|NODE_EXTRA_CA_CERTS")
ENVIRONMENT = dict(os.environ)  # before the reset, for a program that must reach a registry
# A test's helper programs import cluster.py too. They need the variables that the test or the harness gives them.
DONE = "INHERITANCE_IS_RESET"
LIVE = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))  # where the packages of the live tests are
# It begins a test's closing line, by which ./check counts its cases. ctest sets it.
TEST_NAME = os.environ.get("TIDEMARK_TEST_NAME") or os.path.splitext(os.path.basename(sys.argv[0]))[0]


def reset() -> None:
    """Call it in the main thread, before the first process starts."""
    if DONE in os.environ:
        return
    for number in signal.SIGHUP, signal.SIGQUIT, signal.SIGTERM:
        if signal.getsignal(number) == signal.SIG_IGN:
            signal.signal(number, lambda *_: None)  # this process still ignores it, but exec resets a handler
    signal.signal(signal.SIGINT, signal.default_int_handler)
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    signal.pthread_sigmask(signal.SIG_SETMASK, ())
    os.umask(0o022)
    for name in filter(FOREIGN_VARIABLES.fullmatch, list(os.environ)):
        del os.environ[name]
    startup = os.path.join(LIVE, "lib", "startup")
    os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, (LIVE, os.environ.get("PYTHONPATH"), startup)))
    # No test needs a public authority. Reading them all would double the time of each start of Node or boto3.
    os.environ["SSL_CERT_FILE"] = os.devnull
    os.environ["GOGC"] = "400"  # Go's compiler and linker would spend a quarter of their time in the collector
    os.environ["PYTHONUNBUFFERED"] = "1"  # so a program's output and its errors reach a log in their order
    os.environ.update({DONE: "1", "AWS_CONFIG_FILE": os.devnull, "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
                       "AWS_EC2_METADATA_DISABLED": "true"})


if __name__ == "__main__":  # ./check starts ctest in this way, for the tests that are written in C
    reset()
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # Python ignores these two
    signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
    os.execvp(sys.argv[1], sys.argv[1:])
