#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs clang-tidy on the files that it has not passed on this machine yet: clang_tidy.py BUILD FILE...
For a header, it reads one of the files that include it.

A pass is remembered by a hash of all that decides it: clang-tidy itself, its rules, the file's compile commands, and
the content of each file that it includes. clang-scan-deps finds those anew in each run. No failure is remembered."""

import functools
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

PASSES = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "tidemark", "clang-tidy")
KEPT_SECONDS = 30 * 24 * 3600  # since a pass was last used
FILES_AT_ONCE = 16  # a start of clang-tidy takes as long as a small file
CORES = len(os.sched_getaffinity(0))


@functools.cache
def digest(path: str) -> str:
    return hashlib.sha256(Path(path).read_bytes()).hexdigest()


@functools.cache
def rules_of(folder: Path) -> list[str]:
    return [digest(str(rules)) for each in (folder, *folder.parents) if (rules := each / ".clang-tidy").exists()]


def read_commands(build: Path) -> list[dict[str, str]]:
    """Leaves the precompiled headers out, so that a missing #include is found."""
    text = (build / "compile_commands.json").read_text()
    return [entry for entry in json.loads(re.sub(r' -include .*cmake_pch\.h(\\")? ', " ", text))
            if "cmake_pch" not in entry["file"]]


def find_includes(tool: Path, commands: Path) -> dict[str, list[list[str]]]:
    """Maps a file to what it reads, with a list for each of its commands that the preprocessor can run."""
    rules = subprocess.run([tool.with_name("clang-scan-deps"), f"--compilation-database={commands}",
                            "-j", str(CORES)], text=True, capture_output=True, check=False).stdout
    includes: dict[str, list[list[str]]] = {}
    for rule in rules.replace("\\\n", " ").splitlines():
        paths = [path.replace("\\ ", " ") for path in re.findall(r"(?:\\ |\S)+", rule.partition(": ")[2])]
        includes.setdefault(paths[0], []).append(paths)
    return includes


def find_passes(tool: Path, commands: Path, includes: dict[str, list[list[str]]]) -> dict[str, Path]:
    """Maps each file to the name of its pass. Without the tree's own path, other clones get the same names."""
    by_file: dict[str, list[str]] = {}
    for entry in json.loads(commands.read_text()):
        by_file.setdefault(entry["file"], []).append(entry["command"])
    passes = {}
    for file, lists in includes.items():
        if len(lists) == len(by_file.get(file, ())):
            facts = [digest(__file__), digest(str(tool)), tool.stat().st_mtime_ns, rules_of(Path(file).parent),
                     by_file[file], sorted([(path, digest(path)) for path in paths] for paths in lists)]
            passes[file] = PASSES / hashlib.sha256(repr(facts).replace(os.getcwd(), "").encode()).hexdigest()
    return passes


def choose_sources(names: list[str], includes: dict[str, list[list[str]]]) -> list[str]:
    """Replaces each header by a file that includes it, unless one is chosen already."""
    read_by = {file: {os.path.normpath(path) for paths in lists for path in paths} for file, lists in includes.items()}
    chosen = sorted({name for name in names if not name.endswith(".h")})
    for header in sorted(set(names) - set(chosen)):
        readers = [file for file in sorted(read_by) if header in read_by[file]]
        if not set(readers) & set(chosen):
            chosen += readers[:1]
    return chosen


def lint(tool: Path, folder: str, files: list[str]) -> bool:
    done = subprocess.run([tool, "--quiet", "-p", folder, *files], text=True, capture_output=True, check=False)
    if done.returncode != 0:
        print(done.stdout + done.stderr, flush=True)
    return done.returncode == 0


def main(build: str, *names: str) -> int:
    tool = Path(shutil.which("clang-tidy-22") or sys.exit("clang-tidy-22 is not installed")).resolve()
    PASSES.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(CORES) as pool:
        commands = Path(folder, "compile_commands.json")
        commands.write_text(json.dumps(read_commands(Path(build))))
        includes = find_includes(tool, commands)
        passes = find_passes(tool, commands, includes)
        files = choose_sources([os.path.abspath(name) for name in names], includes)
        new = [file for file in files if file not in passes or not passes[file].exists()]
        groups = [new[at:at + FILES_AT_ONCE] for at in range(0, len(new), FILES_AT_ONCE)]
        results = pool.map(functools.partial(lint, tool, folder), groups)
        failed = {file for group, passed in zip(groups, results) if not passed for file in group}
        digest.cache_clear()
        rules_of.cache_clear()
        now = find_passes(tool, commands, includes)  # a file may have been edited meanwhile
    for file in set(files) - failed:
        if file in passes and passes[file] == now.get(file):
            passes[file].touch()
    for old in PASSES.iterdir():
        if old.stat().st_mtime < time.time() - KEPT_SECONDS:
            old.unlink(missing_ok=True)
    print(f"clang-tidy has read {len(new)} of {len(files)} files; it had passed the others as they are")
    return int(bool(failed))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
