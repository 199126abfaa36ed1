# SPDX-License-Identifier: Apache-2.0
"""The package's build backend (PEP 517). It uses only the standard library, so pip downloads nothing.

The wheel carries the programs from the directory that the setting `programs` or the variable TIDEMARK_PROGRAMS names,
or none if that is `none`. Otherwise they are built from Tidemark's source: the repository around this directory, or
the copy in the sdist.
"""

import base64
import csv
import hashlib
import io
import os
import re
import stat
import tarfile
import tempfile
import zipfile
from pathlib import Path
from typing import Any, Mapping

from tidemark_programs import ALTERNATIVES, PROGRAMS, BuildError, compile_source, files_of, machine_of

PROJECT = Path(__file__).resolve().parent.parent
VERSION = re.findall(r'^__version__ = "(.+)"$', (PROJECT / "tidemark/__init__.py").read_text(), re.M)[0]
NAME = f"tidemark-{VERSION}"
# What CMake reads to build and install the programs.
SOURCE_PARTS = ("CMakeLists.txt", "CHANGELOG.md", "LICENSE", "README.md", ".ci/packages.sh", "chaos", "conflict",
                "docs", "net", "region", "replicator", "witness")
METADATA = f"""\
Metadata-Version: 2.1
Name: tidemark
Version: {VERSION}
Summary: DynamoDB global tables on your own machine: start a cluster from a test, break it, and see what was lost.
License: Apache-2.0
Classifier: Framework :: Pytest
Classifier: Operating System :: POSIX :: Linux
Classifier: Typing :: Typed
Requires-Python: >=3.15
Provides-Extra: boto3
Requires-Dist: boto3; extra == "boto3"
Description-Content-Type: text/markdown

{(PROJECT / "README.md").read_text(encoding="utf-8")}"""
ENTRY_POINTS = """\
[console_scripts]
tidemark = tidemark.__main__:main
tidemark-lambda = tidemark._serve:main

[pytest11]
tidemark = tidemark.pytest_plugin
"""


def _find_source() -> Path | None:
    candidates = PROJECT / "source", PROJECT.parent.parent.parent
    return next((folder for folder in candidates if (folder / "chaos/main.c").is_file()), None)


def _files_under(root: Path, *parts: str) -> dict[str, Path]:
    found = [file for part in parts for file in [root / part, *sorted((root / part).rglob("*"))] if file.is_file()]
    named = {str(file.relative_to(root)): file for file in found}
    return {name: file for name, file in named.items() if not {"__pycache__", "node_modules"} & set(name.split("/"))}


def _find_programs(settings: Mapping[str, Any] | None, scratch: Path) -> dict[str, Path]:
    named = (settings or {}).get("programs") or os.environ.get("TIDEMARK_PROGRAMS")
    if named == "none":
        return {}
    if named and not os.path.isabs(named):
        raise BuildError(f"The programs' directory must be an absolute path, because pip builds elsewhere: {named}")
    if named:
        return files_of(Path(named))
    if source := _find_source():
        return files_of(compile_source(source, scratch))
    raise BuildError(f"Tidemark's source is not around {PROJECT}. Install from the whole repository. {ALTERNATIVES}")


def _write_wheel(path: Path, contents: dict[str, bytes]) -> None:
    record = io.StringIO()
    rows = csv.writer(record, lineterminator="\n")
    for name, content in contents.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
        rows.writerow((name, f"sha256={digest}", len(content)))
    rows.writerow((f"{NAME}.dist-info/RECORD", "", ""))
    executables = {f"tidemark/programs/{name}" for name in PROGRAMS}
    with zipfile.ZipFile(path, "w") as wheel:
        for name, content in {**contents, f"{NAME}.dist-info/RECORD": record.getvalue().encode()}.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = (stat.S_IFREG | (0o755 if name in executables else 0o644)) << 16
            wheel.writestr(entry, content, zipfile.ZIP_DEFLATED)


def build_wheel(wheel_directory: str, config_settings: Mapping[str, Any] | None = None,
                metadata_directory: str | None = None) -> str:
    with tempfile.TemporaryDirectory(prefix="tidemark-build-") as scratch:
        return pack_wheel(Path(wheel_directory), _find_programs(config_settings, Path(scratch)))


def pack_wheel(out: Path, programs: Mapping[str, Path], system: str = "linux") -> str:
    """Returns the wheel's name. `system` begins its platform tag."""
    files = _files_under(PROJECT, "tidemark")
    if source := _find_source():
        files[f"{NAME}.dist-info/LICENSE"] = source / "LICENSE"
    tag = f"py3-none-{system}_{machine_of(programs['tidemark'])}" if programs else "py3-none-any"
    contents = {f"tidemark/programs/{name}": file.read_bytes() for name, file in programs.items()}
    contents.update({name: file.read_bytes() for name, file in files.items()})
    about = f"Wheel-Version: 1.0\nGenerator: tidemark_build\nRoot-Is-Purelib: {str(not programs).lower()}\nTag: {tag}\n"
    for name, text in ("METADATA", METADATA), ("WHEEL", about), ("entry_points.txt", ENTRY_POINTS):
        contents[f"{NAME}.dist-info/{name}"] = text.encode()
    _write_wheel(out / f"{NAME}-{tag}.whl", contents)
    return f"{NAME}-{tag}.whl"


def prepare_metadata_for_build_wheel(metadata_directory: str, config_settings: Mapping[str, Any] | None = None) -> str:
    """Without this hook, pip would compile the programs just to read the version."""
    folder = Path(metadata_directory, f"{NAME}.dist-info")
    folder.mkdir()
    (folder / "METADATA").write_text(METADATA, encoding="utf-8")
    (folder / "entry_points.txt").write_text(ENTRY_POINTS)
    return folder.name


def build_sdist(sdist_directory: str, config_settings: Mapping[str, Any] | None = None) -> str:
    source = _find_source()
    if not source:
        raise BuildError(f"An sdist needs Tidemark's source, which is not around {PROJECT}.")
    files = _files_under(PROJECT, "pyproject.toml", "README.md", "backend", "tidemark")
    files.update({f"source/{name}": file for name, file in _files_under(source, *SOURCE_PARTS).items()})
    contents = {"PKG-INFO": METADATA.encode(), **{name: file.read_bytes() for name, file in files.items()}}
    with tarfile.open(Path(sdist_directory, f"{NAME}.tar.gz"), "w:gz", compresslevel=6) as sdist:
        for name, content in contents.items():
            entry = tarfile.TarInfo(f"{NAME}/{name}")
            status = files.get(name, PROJECT / "README.md").stat()
            entry.size, entry.mtime = len(content), int(status.st_mtime)
            entry.mode = 0o755 if status.st_mode & stat.S_IXUSR else 0o644
            sdist.addfile(entry, io.BytesIO(content))
    return f"{NAME}.tar.gz"
