# SPDX-License-Identifier: Apache-2.0
"""Clean Debian systems in folders, made by debootstrap from the mirror that this machine's apt uses.

Each command mounts what it needs in a mount namespace of its own. No mount outlives its command, so a root is an
ordinary folder that is safe to copy and to remove. All of this needs root."""

import os
import shutil
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

CACHE = Path(__file__).resolve().parents[2] / "build/roots"
CODENAMES = {12: "bookworm", 13: "trixie"}
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
PRIVATE_MOUNTS = ("unshare", "--mount", "--propagation", "private")
# pivot_root, as in a container: after a mere chroot, the kernel refuses the user namespaces that Chromium needs.
ENTER = """
root=$1 user=$2 shared=$3
shift 3
mount --bind "$root" "$root"
cd "$root"
mount -t proc proc proc
mount -t sysfs -o ro sysfs sys
mount -t tmpfs tmpfs dev/shm
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
[ -z "$shared" ] || mount --bind --mkdir "$shared" "$root$shared"
pivot_root . mnt
umount --lazy /mnt
exec chroot --userspec="$user" / "$@"
"""


def run(*command: str | Path) -> str:
    """The output of a command that must succeed."""
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, errors="replace", check=False)
    assert done.returncode == 0, f"{command} ended with {done.returncode}:\n{done.stdout[-4000:]}"
    return done.stdout


def copy_node(prefix: Path) -> None:
    """Copies this machine's Node and npm, because Debian's are too old. They need the package libatomic1."""
    node, npm = run("sh", "-ec", 'realpath "$(command -v node)" "$(command -v npm)"').splitlines()
    shutil.copytree(Path(npm).parents[1], prefix / "lib/node_modules/npm", symlinks=True)
    (prefix / "bin").mkdir(exist_ok=True)
    shutil.copy(node, prefix / "bin/node")
    for name in "npm", "npx":
        (prefix / "bin" / name).symlink_to(f"../lib/node_modules/npm/bin/{name}-cli.js")


def mirror(label: str = "Debian") -> str:
    found = run("apt-get", "indextargets", "--format", "$(REPO_URI)", f"Label: {label}", "Component: main").split()
    assert found, "apt knows no Debian mirror. Run apt-get update."
    return found[0]


def bootstrap(release: int) -> Path:
    """A minimal system of that release. It is made once, and is then only copied."""
    done, unfinished = CACHE / f"debian-{release}", CACHE / f"debian-{release}.unfinished"
    if not done.exists():
        shutil.rmtree(unfinished, ignore_errors=True)
        unfinished.mkdir(parents=True)
        run(*PRIVATE_MOUNTS, "debootstrap", "--variant=minbase", "--force-check-gpg", CODENAMES[release], unfinished,
            mirror())
        Root(unfinished).run("apt-get", "clean")
        (unfinished / "etc/dpkg/dpkg.cfg.d/no-sync").write_text("force-unsafe-io\n")
        unfinished.rename(done)
    return done


class Root:
    def __init__(self, folder: Path) -> None:
        self.folder = folder

    @classmethod
    def copy_of(cls, release: int, folder: Path) -> "Root":
        """Copies a clean Debian. It resolves names as this machine does, so that its apt finds the same mirror."""
        run("cp", "--archive", "--reflink=auto", bootstrap(release), folder)
        for name in ("hosts", "resolv.conf"):
            shutil.copy(Path("/etc", name), folder / "etc")
        # Add the security updates, as Debian's installer and images do. Debian 12 has clang 22 only there.
        (folder / "etc/apt/sources.list.d/security.list").write_text(
            f"deb {mirror('Debian-Security')} {CODENAMES[release]}-security main\n")
        policy = folder / "usr/sbin/policy-rc.d"  # keeps packages from starting their services
        policy.write_text("#!/bin/sh\nexit 101\n")
        policy.chmod(0o755)
        return cls(folder)

    def path(self, inside: str) -> Path:
        return self.folder / inside.lstrip("/")

    def command(self, arguments: Sequence[str], user: str = "root", directory: str = "/",
                environment: Mapping[str, str] | None = None, shared: str = "") -> list[str]:
        """The command line that runs a program inside. The folder `shared` has the same path inside and outside."""
        variables = [f"{name}={value}" for name, value in {"PATH": PATH, **(environment or {})}.items()]
        return [*PRIVATE_MOUNTS, "sh", "-ec", ENTER, "enter", str(self.folder), user, shared,
                "/usr/bin/env", "--ignore-environment", f"--chdir={directory}", *variables, *arguments]

    def run(self, *arguments: str, user: str = "root", directory: str = "/") -> str:
        return run(*self.command(arguments, user, directory))

    def install(self, *packages: str) -> None:
        self.run("apt-get", "update")
        self.run("apt-get", "install", "-y", "--no-install-recommends", *packages)

    def compilers(self) -> list[str]:
        return [name for name in ("cc", "gcc", "clang") if os.path.lexists(self.path(f"/usr/bin/{name}"))]
