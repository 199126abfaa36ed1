# SPDX-License-Identifier: Apache-2.0
"""Reads a shipped scenario, and changes a part of it."""

import os
import re

from lib.cluster import ROOT


def shipped(name):
    with open(os.path.join(ROOT, "chaos/scenario/shipped", name + ".yaml"), encoding="utf-8") as file:
        return file.read()


def replaced(text, pattern, by):
    """A shipped scenario that no longer has what is to be replaced is a failure, not the same run again."""
    text, count = re.subn(pattern, by, text, flags=re.M)
    if count != 1:
        raise AssertionError(f"the scenario has {pattern} {count} times")
    return text
