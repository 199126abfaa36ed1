# SPDX-License-Identifier: Apache-2.0
"""Carries out a Dockerfile in clean roots, without a container engine.

It knows the forms that this repository's Dockerfiles use. Another instruction or flag is an error, so that no step
goes untested. A minimal system from debootstrap takes the place of the image debian:N-slim."""

import json
import os
import re
import shlex
import shutil
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from roots import PATH, Root, run


@dataclass
class Image:
    root: Root
    user: str = "root"
    directory: str = "/"
    environment: dict[str, str] = field(default_factory=dict)
    programs: dict[str, list[str]] = field(default_factory=dict)  # of ENTRYPOINT, CMD and HEALTHCHECK

    def command(self, arguments: Sequence[str], environment: Mapping[str, str] | None = None) -> list[str]:
        return self.root.command(arguments, self.user, self.directory, {**self.environment, **(environment or {})})

    def folder(self, name: str) -> Path:
        """Makes a folder, which may be named relative to WORKDIR."""
        folder = self.root.path(os.path.join(self.directory, name))
        folder.mkdir(parents=True, exist_ok=True)
        return folder


def instructions(dockerfile: Path) -> list[list[str]]:
    text = re.sub(r"(?m)^\s*#.*\n", "", dockerfile.read_text()).replace("\\\n", "")
    return [line.split(maxsplit=1) for line in text.splitlines() if line.strip()]


def copy_context(source: Path, copy: Path) -> Path:
    """The files that an engine would get: all but those of .dockerignore."""
    listing = source / ".dockerignore"
    patterns = listing.read_text().split() if listing.exists() else []
    assert all(re.fullmatch(r"(\*\*/)?[\w.]+", pattern) for pattern in patterns), f"{listing} has an unknown form"

    def ignored(folder: str, names: list[str]) -> list[str]:
        return [name for name in names if f"**/{name}" in patterns or (Path(folder) == source and name in patterns)]
    shutil.copytree(source, copy, symlinks=True, ignore=ignored)
    return copy


def copy_files(origin: Path, pattern: str, folder: Path) -> None:
    sources = [origin] if pattern == "." else list(origin.glob(pattern.lstrip("/")))
    assert sources, f"COPY finds no {pattern}"
    for source in sources:
        if source.is_dir():
            shutil.copytree(source, folder, symlinks=True, dirs_exist_ok=True)
        else:
            shutil.copy(source, folder)


def build(source: Path, work: Path, images: Mapping[str, Image] | None = None) -> Image:
    """The last stage of source/Dockerfile. The stages are made in `work`, and may copy from `images`."""
    context = copy_context(source, work / "context")
    stages = dict(images or {})
    for word, rest in instructions(source / "Dockerfile"):
        if word == "FROM" and (form := re.fullmatch(r"debian:(\d+)-slim(?: AS (\w+))?", rest)):
            number = str(len(stages))
            image = stages[form[2] or number] = Image(Root.copy_of(int(form[1]), work / number))
        elif word == "COPY" and (form := re.fullmatch(r"(?:--from=(\w+) )?(\S+) (\S+)", rest)):
            origin = stages[form[1]].root.folder if form[1] else context
            assert form[3][-1] in "./" or (origin / form[2].lstrip("/")).is_dir(), f"This test cannot rename: {rest}"
            copy_files(origin, form[2], image.folder(form[3]))
        elif word == "RUN":
            run(*image.command(["/bin/sh", "-c", rest]))
        elif word == "WORKDIR":
            image.folder(rest)
            image.directory = os.path.join(image.directory, rest)
        elif word == "USER":
            image.user = rest
        elif word == "ENV" and "$" not in rest.replace("$PATH", ""):
            rest = rest.replace("$PATH", image.environment.get("PATH", PATH))
            image.environment.update(pair.partition("=")[::2] for pair in shlex.split(rest))
        elif word in ("ENTRYPOINT", "CMD"):
            image.programs[word] = json.loads(rest)
        elif word == "HEALTHCHECK":
            image.programs[word] = json.loads(rest.partition("CMD ")[2])
        else:
            assert word == "EXPOSE", f"This test cannot carry out: {word} {rest}"
    return image
