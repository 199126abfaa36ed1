# SPDX-License-Identifier: Apache-2.0
"""Writes a Go package whose tests call the functions of programs/gate/carts_test.go."""

import shutil
from pathlib import Path

from lib.cluster import PROGRAMS

BUGS = {"Test1": "lost-answer", "Test50": "short-page", "Test99": "stale-read"}
HUNDRED = {name: f'Fill(t, "{BUGS.get(name, "")}")' for name in (f"Test{number}" for number in range(100))}


def write_package(folder: Path, bodies: dict[str, str]) -> None:
    for name in "go.mod", "carts_test.go":
        shutil.copy(Path(PROGRAMS, "gate", name), folder)
    (folder / "all_test.go").write_text('package carts\nimport "testing"\nvar ready bool\n' + "".join(
        f"func {name}(t *testing.T) {{ {body} }}\n" for name, body in bodies.items()))
