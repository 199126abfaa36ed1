# SPDX-License-Identifier: Apache-2.0
"""Makes the npm tarball, the wheels and the sdist: from a CMake build for the target `clients`, or from the portable
archives for chaos/package/release.sh."""

import argparse
import json
import shutil
import subprocess
import tempfile
from pathlib import Path

from tidemark_build import PROJECT, build_sdist, pack_wheel
from tidemark_programs import BuildError, files_of, install, machine_of, manylinux_of, unpack

NODE_MACHINES = {"x86_64": "x64", "aarch64": "arm64"}


def pack_npm(programs: dict[str, Path], platforms: dict[str, list[str]], out: Path, scratch: Path) -> str:
    """`programs` maps each folder of the package to the directory of its programs."""
    if not shutil.which("npm"):
        raise BuildError("npm is not installed, and it makes the npm package.")
    package = scratch / "package"
    shutil.copytree(PROJECT.parent / "node", package, ignore=shutil.ignore_patterns("node_modules"))
    shutil.copy(PROJECT.parents[2] / "LICENSE", package)
    for folder, source in programs.items():
        for name, file in files_of(source).items():
            (package / folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(file, package / folder / name)
    manifest = json.loads((package / "package.json").read_text())
    manifest.update(platforms)
    (package / "package.json").write_text(json.dumps(manifest, indent=2) + "\n")
    subprocess.run(["npm", "pack", "--offline", "--loglevel=error", "--pack-destination", out], cwd=package,
                   check=True, stdout=subprocess.DEVNULL)
    return f"{manifest['name']}-{manifest['version']}.tgz"


def pack_build(build: Path, out: Path, scratch: Path) -> list[str]:
    """Makes packages for the kind of machine that the build is for."""
    programs = install(build, scratch)
    machine = machine_of(programs / "tidemark")
    platforms = {"os": ["linux"], "cpu": [NODE_MACHINES.get(machine, machine)]}
    return [pack_wheel(out, files_of(programs)), build_sdist(str(out)),
            pack_npm({"programs": programs}, platforms, out, scratch)]


def pack_archives(archives: list[Path], out: Path, scratch: Path) -> list[str]:
    """Makes packages that install everywhere, so that a team with Macs can share one lock file.

    pip chooses among wheels, and one of them has no programs. npm has one tarball for a version, so that has all."""
    unpacked = [unpack(archive, scratch / archive.name) for archive in archives]
    folders = {f"programs/Linux-{machine_of(programs / 'tidemark')}": programs for programs in unpacked}
    return [*(pack_wheel(out, files_of(programs), manylinux_of(programs)) for programs in unpacked),
            pack_wheel(out, {}), build_sdist(str(out)), pack_npm(folders, {}, out, scratch)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sources", type=Path, nargs="+", help="a build directory, or an archive for each processor")
    parser.add_argument("out", type=Path, help="where the packages go")
    arguments = parser.parse_args()
    sources, out = arguments.sources, arguments.out.resolve()
    out.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="tidemark-pack-") as scratch:
        if len(sources) == 1 and sources[0].is_dir():
            names = pack_build(sources[0], out, Path(scratch))
        else:
            names = pack_archives(sources, out, Path(scratch))
    print(*(out / name for name in names), sep="\n")


if __name__ == "__main__":
    main()
