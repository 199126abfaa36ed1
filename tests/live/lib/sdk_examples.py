# SPDX-License-Identifier: Apache-2.0
"""Runs the programs of docs/examples/sdks with the SDKs that .ci/sdks.sh installs, and counts their tries."""

import json
import os
import re
import select
import shutil
import subprocess
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lib.cluster import DEADLINE, PROGRAMS, ROOT, USA, wait_until
from lib.runs import json_lines
from lib.scripted_run import play

EXAMPLES, INSTALLED = Path(ROOT, "docs/examples/sdks"), Path(ROOT, "build/sdks")
ENVIRONMENT = {**os.environ, "AWS_ACCESS_KEY_ID": "ADMIN", "AWS_SECRET_ACCESS_KEY": "secret",
               "AWS_EC2_METADATA_DISABLED": "true"}
# With these options, a short JVM takes half the time.
QUICK_JVM = ("-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:CompileThresholdScaling=5 -XX:+UnlockDiagnosticVMOptions "
             "-XX:-BytecodeVerificationRemote")
JAVA = "java", *QUICK_JVM.split(), "-cp"
JAVAC = "javac", *(f"-J{option}" for option in QUICK_JVM.split()), "-Xlint:all", "-Werror"
MISSING = None if (INSTALLED / "java").is_dir() else "the current SDKs are not installed (./check sdks)"
needs_sdks = unittest.skipIf(MISSING, MISSING)


def compile_java(source, jars, folder):
    """Returns the command that runs the class."""
    classes = f"{jars}/*:{folder}"
    subprocess.run([*JAVAC, "-cp", classes, "-d", folder, source], check=True, timeout=10 * DEADLINE)
    return [*JAVA, classes, source.stem]


def compile_go(module, folder):
    """Returns the command that runs the module's program."""
    program = f"{folder}/go-{module.name}"
    subprocess.run(["go", "build", "-buildvcs=false", "-o", program], cwd=module, check=True, timeout=10 * DEADLINE)
    return [program]


def build(folder, add=None):
    """Compiles the programs into the folder. Returns the command of each by the name of its SDK.

    `add` puts a file or a directory into the folder, and returns its new path. The default makes a symbolic link."""
    def link(source):
        Path(folder, source.name).symlink_to(source)
        return source
    add = add or link
    add(Path(PROGRAMS, "js/node_modules"))
    return {"Java": compile_java(EXAMPLES / "PutOrders.java", add(INSTALLED / "java"), folder),
            "older Java": [*JAVA, f"{add(INSTALLED / 'older-java')}/*:{folder}", "PutOrders"],
            "Go": compile_go(EXAMPLES, folder),
            "JavaScript": [add(Path(shutil.which("node")).resolve()), "--no-warnings",
                           shutil.copy(EXAMPLES / "put_orders.mjs", folder)],
            "boto3": [add(INSTALLED / "boto3") / "bin/python", add(EXAMPLES / "put_orders.py")]}


def documented_errors():
    """Returns the manual's tables of errors as {fault: {SDK: the words of its error}}."""
    errors = {}
    tables = Path(ROOT, "docs/guides/sdks.md").read_text().partition("## The errors of each SDK")[2]
    for line in re.findall(r"(?m)^\| (.*) \|$", tables):
        fault, *cells = line.split(" | ")
        if fault == "fault":
            names = cells
        else:
            words = [cell.strip("`").split("`, `") for cell in cells]
            errors.setdefault(fault.strip("`"), {}).update(zip(names, words, strict=True))
    return errors


def wait_for_outcome(program, words, key="a"):
    """Lets a program call until it prints all these words. A call that hangs ends the wait with an error.

    Earlier calls may differ: they use an old connection, escape a fault's share, or time out on a busy machine."""
    def matches():
        outcome = ask(program, key, DEADLINE)
        if not outcome:
            raise RuntimeError(f"The call has not ended. Expected: {words}")
        assert all(re.search(rf"\b{re.escape(word)}\b", outcome) for word in words), outcome
        return True
    wait_until(f"a call ends with {words}", matches)


def ask(program, line, patience):
    """Sends a line to a running program. Returns the line that it prints, or None after so many seconds."""
    print(line, file=program.stdin, flush=True)
    return program.stdout.readline() if select.select([program.stdout], [], [], patience)[0] else None


def time_failure(program, key, patience):
    began = time.monotonic()
    outcome = ask(program, key, patience)
    assert outcome is None or outcome.startswith("failed: "), f"{key}: {outcome!r}"
    return outcome and time.monotonic() - began


def call_failed_region(verb, commands, flags=(), calls=1, patience=2 * DEADLINE):
    """Lets each program write once, applies `tidemark region VERB`, and then lets all programs call side by side.

    Returns for each program a list with (tries, seconds) of each call. The journal counts the tries. The seconds are
    None for a call that has outlasted the patience."""
    def script(run):
        run.begin({"for": 3600}, budgets={"wall": "2h"})
        run.make_global("orders")
        programs = {name: run.spawn([*command, run.endpoint(), USA, *flags], env=ENVIRONMENT)
                    for name, command in commands.items()}
        for name, program in programs.items():  # the first call of a JVM can take longer than a short timeout
            wait_until(f"{name} writes", lambda: ask(program, "first", 5 * DEADLINE) == "written\n", 5 * DEADLINE)
        run.region(verb, USA)
        keys = {name: [f"<{number}-{call}>" for call in range(calls)] for number, name in enumerate(programs)}
        with ThreadPoolExecutor(len(programs)) as pool:
            seconds = list(pool.map(lambda name: [time_failure(programs[name], key, patience) for key in keys[name]],
                                    programs))
        run.region({"kill": "restart", "pause": "resume"}[verb], USA)
        run.finish()
        lines = [json.dumps(line) for line in json_lines(run.out / "journal.ndjson.gz")]
        return {name: [(sum(key in line for line in lines), took) for key, took in zip(keys[name], times)]
                for name, times in zip(programs, seconds)}
    return play([], script)
