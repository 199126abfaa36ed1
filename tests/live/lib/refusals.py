# SPDX-License-Identifier: Apache-2.0
"""Reads the refusals of commands. Tests assert their codes, and the options, keys and figures that they name."""

import json
import subprocess

from lib.cluster import DEADLINE, TIDEMARK


def refusal_of(*words, status=2, **options):
    """Runs a command with --json, and returns its refusal. `stderr` is added, with the lines before the refusal."""
    end = words.index("--") if "--" in words else len(words)
    done = subprocess.run([TIDEMARK, *words[:end], "--json", *words[end:]], text=True, errors="replace",
                          capture_output=True, timeout=DEADLINE, check=False, **options)
    assert (done.returncode, done.stdout) == (status, ""), done
    *before, last = done.stderr.splitlines()
    assert before and last.startswith("{") and not any(line.startswith("{") for line in before), done
    return {**json.loads(last), "stderr": "\n".join(before)}


def expect_refusal(code, subject, *words, **options):
    """The command must refuse with this code, and with a message that names the subject."""
    refusal = refusal_of(*words, **options)
    assert refusal["code"] == code and subject in refusal["stderr"], (code, subject, refusal)
    return refusal
