# SPDX-License-Identifier: Apache-2.0
"""Finds the program `tidemark`: in the directory that the caller or TIDEMARK_PROGRAMS names, else in this package, else
on the PATH."""

import os
from pathlib import Path

from ._error import TidemarkError

StrPath = str | os.PathLike[str]


def find_program(named: StrPath | None = None) -> str:
    named = named or os.environ.get("TIDEMARK_PROGRAMS")
    if named == "none":
        named = None
    folders: list[StrPath] = [named] if named else [Path(__file__).with_name("programs"), *os.get_exec_path()]
    for folder in folders:
        program = Path(os.path.realpath(Path(folder, "tidemark")))
        # tidemark-region beside it tells the program from the launchers of the pip and npm packages.
        if os.path.isfile(program) and os.path.isfile(program.with_name("tidemark-region")):
            return str(program)
    if named:
        raise TidemarkError(f"{named} does not hold the programs tidemark and tidemark-region.")
    raise TidemarkError("This package has no programs, and none are on the PATH. "
                        "Install Tidemark, or set TIDEMARK_PROGRAMS to their directory. "
                        "On macOS and Windows, use a container: see docs/start/macos-and-windows.md.")
