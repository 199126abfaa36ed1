# SPDX-License-Identifier: Apache-2.0
"""A podman of the test's own that acts as Docker does, and needs no registry. All of this needs root.

Containers get Docker's capabilities, and its limits on unshare, setns and mount, which podman's own profile lacks.
They run in a network namespace that has only loopback and their bridges. Images are built outside of it, because apt
needs the machine's mirror. They are kept in build/containers, so a second run builds only what has changed."""

import contextlib
import json
import os
import resource
import shlex
import shutil
import subprocess
import time
from pathlib import Path

from roots import CACHE, Root, run

STORE = CACHE.parent / "containers"
TOOLS = "podman", "runc", "iptables", "debootstrap", "nsenter"
DOCKERS_CAPABILITIES = ("AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW SETFCAP "
                        "SETGID SETPCAP SETUID SYS_CHROOT").split()
ONLY_WITH_SYS_ADMIN = ("unshare setns mount umount umount2 mount_setattr move_mount open_tree fsconfig fsmount fsopen "
                       "fspick").split()
NAMESPACES = "unshare", "--net", "--mount", "--propagation", "private"
PREPARE = "ip link set lo up; mount -t tmpfs tmpfs /run; echo ready; exec cat"


def why_not() -> str | None:
    """The reason why no engine can run here, if it is known without starting a container."""
    missing = [tool for tool in TOOLS if not shutil.which(tool)]
    if os.geteuid() != 0 or missing:
        return f"the engine needs {', '.join(missing) or 'root'}"
    trial = subprocess.run([*NAMESPACES, "mount", "-t", "tmpfs", "tmpfs", "/run"], capture_output=True, text=True,
                           check=False)
    return f"this machine refuses namespaces: {trial.stderr.strip()}" if trial.returncode else None


def dockers_profile() -> str:
    profile = json.loads(Path("/usr/share/containers/seccomp.json").read_text())
    for rule in profile["syscalls"]:
        rule["names"] = [name for name in rule["names"] if name not in ONLY_WITH_SYS_ADMIN]
    profile["syscalls"].append({"names": ONLY_WITH_SYS_ADMIN, "action": "SCMP_ACT_ALLOW",
                                "includes": {"caps": ["CAP_SYS_ADMIN"]}})
    profile["syscalls"] = [rule for rule in profile["syscalls"] if rule["names"]]
    return json.dumps({**profile, "defaultErrnoRet": 1, "defaultErrno": "EPERM"})


def find_cgroups() -> set[Path]:
    """Those that podman keeps for all its containers."""
    return {path for depth in ("", "*/") for name in ("libpod_parent", "libpod_parent/conmon")
            for path in Path("/sys/fs/cgroup").glob(depth + name)}


class Engine:
    """`environment` has a command `docker` on its PATH. Its `compose` is the program docker-compose."""

    def __init__(self, work: Path) -> None:
        self.work, self.old_cgroups = work, find_cgroups()
        self.write_settings()
        self.holder = subprocess.Popen([*NAMESPACES, "sh", "-ec", PREPARE], stdin=subprocess.PIPE,
                                       stdout=subprocess.PIPE)
        assert self.holder.stdout and self.holder.stdout.readline()
        self.inside = ["nsenter", f"--target={self.holder.pid}", "--net", "--mount"]
        self.environment = {
            **{name: value for name, value in os.environ.items() if not name.startswith(("AWS_", "DOCKER_"))},
            "PATH": f"{work}/bin:{os.environ['PATH']}", "CONTAINERS_CONF": f"{work}/containers.conf",
            "CONTAINERS_STORAGE_CONF": f"{work}/storage.conf", "CONTAINERS_REGISTRIES_CONF": f"{work}/registries.conf",
            "BUILDAH_ISOLATION": "chroot", "BUILDAH_FORMAT": "docker", "DOCKER_HOST": f"unix://{work}/socket",
            "DOCKER_CONFIG": f"{work}/docker", "DOCKER_BUILDKIT": "0"}
        self.write_docker()
        with (work / "service.log").open("w") as log:
            self.service = subprocess.Popen([*self.inside, "podman", "system", "service", "--time=0",
                                             self.environment["DOCKER_HOST"]], env=self.environment, stderr=log)
        deadline = time.monotonic() + 30
        while not (work / "socket").exists() and self.service.poll() is None and time.monotonic() < deadline:
            time.sleep(0.05)

    def write_settings(self) -> None:
        files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]  # podman's defaults may be above the machine's limits
        ulimits = [f"nofile={files}:{files}", "nproc=4096:4096"]
        (self.work / "seccomp.json").write_text(dockers_profile())
        (self.work / "docker").mkdir()
        (self.work / "docker/config.json").write_text("{}")
        (self.work / "registries.conf").write_text("unqualified-search-registries = []\n")
        (self.work / "storage.conf").write_text(
            f'[storage]\ndriver = "overlay"\ngraphroot = "{STORE}/images"\nrunroot = "{STORE}/run"\n')
        (self.work / "containers.conf").write_text(f"""
            [containers]
            default_capabilities = {json.dumps(DOCKERS_CAPABILITIES)}
            seccomp_profile = "{self.work}/seccomp.json"
            default_ulimits = {json.dumps(ulimits)}
            log_driver = "k8s-file"
            [engine]
            runtime = "runc"
            cgroup_manager = "cgroupfs"
            events_logger = "file"
            lock_type = "file"
            compat_api_enforce_docker_hub = false
            tmp_dir = "{STORE}/tmp"
            [network]
            network_backend = "netavark"
            network_config_dir = "{self.work}/networks"
            """)

    def write_docker(self) -> None:
        inside = f'{shlex.join(self.inside)} --wd="$PWD"'
        (self.work / "bin").mkdir()
        # Let pip trust what this machine trusts, because it may reach PyPI through a mirror.
        (self.work / "pip.conf").write_text("[global]\ncert = /etc/pip-ca.crt\n")
        trust = f"-v {self.work}/pip.conf:/etc/pip.conf:ro -v /etc/ssl/certs/ca-certificates.crt:/etc/pip-ca.crt:ro"
        (self.work / "bin/docker").write_text(f"""#!/bin/sh
            case $1 in
            build) shift; exec unshare --mount podman build --pull=never --layers --network=host {trust} "$@" ;;
            compose) shift; exec {inside} docker-compose "$@" ;;
            *) exec {inside} podman "$@" ;;
            esac
            """)
        (self.work / "bin/docker").chmod(0o755)

    def shell(self, script: str, folder: Path | None = None, seconds: float = 600) -> subprocess.CompletedProcess[str]:
        """Runs lines of the manual, and stops at the first that fails."""
        return subprocess.run(["sh", "-ec", script], cwd=folder or self.work, env=self.environment, timeout=seconds,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              errors="replace", check=False)

    def must(self, script: str, folder: Path | None = None, seconds: float = 600) -> str:
        done = self.shell(script, folder, seconds)
        assert done.returncode == 0, f"{script} ended with {done.returncode}:\n{done.stdout[-4000:]}"
        return done.stdout

    def add_debian(self, release: int) -> None:
        """A minimal system from debootstrap takes the place of the image debian:N-slim."""
        if self.shell(f"docker image exists debian:{release}-slim").returncode == 0:
            return
        root = Root.copy_of(release, self.work / "debian")
        self.must(f"tar -cf - . | docker import - localhost/debian:{release}-slim", root.folder)
        shutil.rmtree(root.folder)

    def remove_containers(self) -> None:
        self.shell("docker rm --all --force --time 0")

    def close(self) -> None:
        self.remove_containers()
        self.shell("docker network prune --force; docker volume prune --force")
        self.shell("docker image prune --force --filter until=24h")  # each change of the source leaves a gigabyte
        self.service.terminate()
        self.service.wait()
        self.holder.communicate()
        for path in sorted(find_cgroups() - self.old_cgroups, reverse=True):
            with contextlib.suppress(OSError):  # another podman has begun to use it
                path.rmdir()
        run("rm", "-rf", "--one-file-system", STORE / "run", STORE / "tmp")
