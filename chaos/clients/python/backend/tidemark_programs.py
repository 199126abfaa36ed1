# SPDX-License-Identifier: Apache-2.0
"""The programs that a package carries: built from Tidemark's source, or taken from a build or an installation."""

import os
import re
import shutil
import subprocess
from pathlib import Path

PROGRAMS = ("tidemark", "tidemark-region", "tidemark-witness", "tidemark-disk.so")
MACHINES = {62: "x86_64", 183: "aarch64"}  # by e_machine of the ELF header
ALTERNATIVES = ("Or set TIDEMARK_PROGRAMS to a directory with prebuilt programs. With TIDEMARK_PROGRAMS=none the "
                "package carries no programs, and uses those on the PATH.")


class BuildError(SystemExit):
    """Ends the build with a message and without a traceback."""

    def __init__(self, message: str) -> None:
        super().__init__(f"tidemark: {message}")


def files_of(folder: Path) -> dict[str, Path]:
    """The programs by their names in a package. An installation also gives the notices of the linked libraries."""
    folder = (folder / "tidemark").resolve().parent  # bin/ of an installation has links
    files = {name: folder / name for name in PROGRAMS}
    if missing := [name for name, file in files.items() if not file.is_file()]:
        raise BuildError(f"{folder} lacks {', '.join(missing)}.")
    documents = folder.parent.parent / "share/doc/tidemark"
    files.update({str(file.relative_to(documents)): file for file in sorted(documents.glob("third-party/**/*"))
                  if file.is_file()})
    return files


def machine_of(program: Path) -> str:
    """The program's processor. It is not this machine's if the program was cross-compiled."""
    with open(program, "rb") as file:
        header = file.read(20)
    if header[:4] != b"\x7fELF":
        raise BuildError(f"{program} is not a program for Linux.")
    return MACHINES.get(int.from_bytes(header[18:], "little"), os.uname().machine)


def install(build: Path, scratch: Path) -> Path:
    """Installs a build without its debug information. Gives the directory of the programs."""
    prefix = scratch / "prefix"
    environment = {name: value for name, value in os.environ.items() if name != "DESTDIR"}
    subprocess.run(["cmake", "--install", build, "--strip", "--prefix", prefix], env=environment, check=True,
                   stdout=subprocess.DEVNULL)
    return next(prefix.rglob(PROGRAMS[-1])).parent


def unpack(archive: Path, folder: Path) -> Path:
    """Unpacks a portable archive into a new folder. Gives the directory of the programs."""
    folder.mkdir()
    subprocess.run(["tar", "-xf", archive.resolve(), "-C", folder], check=True)
    return next(folder.rglob(PROGRAMS[-1])).parent


def manylinux_of(folder: Path) -> str:
    """The start of a wheel's platform tag for portable programs. It names the newest glibc that they ask for."""
    minors = (int(minor) for name in PROGRAMS for minor in re.findall(rb"GLIBC_2\.(\d+)", (folder / name).read_bytes()))
    return f"manylinux_2_{max(minors)}"


def compile_source(source: Path, scratch: Path) -> Path:
    """Gives the directory of the programs."""
    if not shutil.which("cmake"):
        raise BuildError(f"cmake is not installed. {_what_to_install(source)}")
    build = scratch / "build"
    generator = ["-G", "Ninja"] if shutil.which("ninja") else []
    jobs = os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or str(os.cpu_count() or 1)
    try:
        subprocess.run(["cmake", "-S", str(source), "-B", str(build), *generator, "-DCMAKE_BUILD_TYPE=Release",
                        "-DCMAKE_C_FLAGS_RELEASE=-O2 -DNDEBUG", "-DTIDEMARK_TESTS=OFF"], check=True)
        subprocess.run(["cmake", "--build", build, "--parallel", jobs], check=True)
    except subprocess.CalledProcessError:
        raise BuildError(f"The programs could not be built; see the output above. {_what_to_install(source)}") from None
    return install(build, scratch)


def _what_to_install(source: Path) -> str:
    lists = (source / ".ci/packages.sh").read_text()
    names = [name for kind in ("build", "library")
             for name in lists.partition(f"\n{kind}_packages=(")[2].partition(")")[0].split() if "$" not in name]
    return ("The build needs Linux, GCC 16 or clang 22, CMake 4.4 and some libraries. On Debian, get the rest so:\n\n"
            f"    sudo apt-get install {' '.join(names)}\n\n{ALTERNATIVES}")
