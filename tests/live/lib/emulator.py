# SPDX-License-Identifier: Apache-2.0
"""Projects that call AWS's other services. The emulator is that of .ci/sdks.sh, and no test skips without it."""

import json
import os
import shutil
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace

from lib import notes
from lib.cluster import DEADLINE, PROGRAMS, ROOT
from lib.drill import Drill
from lib.sandbox import Workplace, guarded

PROJECT, INSTALLED = Path(PROGRAMS, "dependencies"), Path(ROOT, "build/sdks")
ROUTING = "interval=1s,checkers=1,threshold=2,ttl=200ms"
SHORT = "--routing", ROUTING, "--before", "2s", "--rate", "4"


def write_program(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


class Project(unittest.TestCase):
    """The tests of a class share the folder of an ordinary user, which has PROJECT's files. The emulator is on PATH."""

    @classmethod
    def setUpClass(cls):
        assert (INSTALLED / "ministack").is_dir(), "the emulator is not installed: run .ci/sdks.sh live"
        cls.place = Workplace(SimpleNamespace(addCleanup=cls.addClassCleanup, enterContext=cls.enterClassContext))
        cls.folder = cls.place.folder
        shutil.copytree(PROJECT, cls.folder, dirs_exist_ok=True, copy_function=shutil.copyfile)
        cls.ministack = f"{cls.place.add(INSTALLED / 'ministack')}/bin/python -m ministack"
        write_program(cls.folder / "bin/ministack", f"exec {cls.ministack}")

    def variables(self, programs="bin", **more):
        """This python3 has Debian's boto3."""
        return {"PATH": f"{self.folder / programs}:/usr/bin:/bin", "AWS_MAX_ATTEMPTS": "1", **more}

    def describe(self, name, *command, drill=(), service=(), **settings):
        """Writes the file of a drill, and returns its name."""
        (self.folder / f"{name}.yaml").write_text(json.dumps({
            "tables": "template.yaml", "sandbox": True,
            "service": {"exec": guarded(*command) if command else "template", **dict(service)},
            "drill": {"requests": ["POST /orders/{id}"], **dict(drill)}, **settings}))
        return f"{name}.yaml"

    def play(self, file, *options, outages="crash", times=("8s", "5s"), env=None, as_user=True, jobs=1):
        """`times` are those during and after an outage. Without `as_user`, it runs as the test does."""
        return Drill(self.place if as_user else self.folder, "--cluster", file, *SHORT, "--for", times[0], "--after",
                     times[1], *(["--outages", outages] if outages else []), *options, out=f"{file}.out",
                     jobs=jobs, env=env or self.variables()).finish(timeout=20 * DEADLINE)

    def side_by_side(self, function, cases):
        with ThreadPoolExecutor(min(4, os.cpu_count() + 1)) as threads:
            return dict(zip(cases, threads.map(function, cases)))

    def check_first_cause(self, drill, exit_code, code, call):
        self.assertEqual(drill.code, exit_code, drill.printed)
        self.assertEqual(drill.table["findings"][0]["cause"], code, drill.printed)
        self.assertTrue(notes.every(drill.report(), code)[0]["call"].endswith(call), drill.printed)


def needs(report):
    """Returns the calls of each pair of Regions."""
    return {(note.get("caller"), note["region"]): [call["call"] for call in note["calls"]]
            for note in notes.every(report, "needs")}


def files_with(folder, text):
    return [path for path in folder.rglob("*") if path.is_file() and text.encode() in path.read_bytes()]
