# SPDX-License-Identifier: Apache-2.0
"""A stand-in for the kubelet, the scheduler and a storage driver.

It takes every pod, makes its volumes, runs its init containers and then its one container, obeys the probes and the
grace periods, starts a container again that has ended, and reports the status. It knows the forms that the chart
uses. Another form is an error, so that no part of a pod goes untested."""

import base64
import collections
import datetime
import os
import shutil
import signal
import threading
import time
import traceback
from pathlib import Path

from lib import warden
from container import Container, Network
from control_plane import SNAPSHOTS, path_of, run

NODE = "node"
POLL_SECONDS = 0.2
BACK_OFF_SECONDS, BACK_OFF_SECONDS_MAX = 10, 300  # before the second restart of a container, and before later ones


def now():
    return datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")


def project(folder, files, mode):
    """The layout of a ConfigMap's or a Secret's volume: each name is a link into a hidden folder."""
    (folder / "..1").mkdir()
    (folder / "..data").symlink_to("..1")
    for name, content in files.items():
        (folder / "..1" / name).write_bytes(content)
        (folder / "..1" / name).chmod(mode)
        (folder / name).symlink_to(f"..data/{name}")


def give_to_group(folder, group, bits):
    for path in folder, *folder.rglob("*"):
        if not path.is_symlink():
            os.chown(path, -1, group)
            path.chmod(path.stat().st_mode | bits | (0o2110 if path.is_dir() else 0))


class Pod:
    def __init__(self, kubelet, subject):
        self.kubelet, self.api, self.subject, self.spec = kubelet, kubelet.api, subject, subject["spec"]
        self.uid, self.namespace = subject["metadata"]["uid"], subject["metadata"]["namespace"]
        self.main, = self.spec["containers"]
        self.directory = kubelet.directory / self.uid
        self.directory.mkdir()
        (self.directory / "log").touch()
        self.deleted, self.vanished = threading.Event(), False
        self.grace_seconds = self.spec["terminationGracePeriodSeconds"]
        self.network, self.container, self.volumes = Network(), None, {}
        self.ready, self.exit_codes = False, []
        self.probes = collections.defaultdict(list)  # for each kind, whether each run has succeeded
        self.reporting = threading.Lock()

    def log(self):
        return (self.directory / "log").read_text(errors="replace")

    def fetch(self, plural, name):
        return self.api.call("GET", f"/api/v1/namespaces/{self.namespace}/{plural}/{name}")

    # ---- Volumes and variables ----

    def make_volume(self, volume):
        """False: its source does not exist yet."""
        (kind, source), = ((kind, source) for kind, source in volume.items() if kind != "name")
        security = self.spec["securityContext"]
        group, folder, bits = security.get("fsGroup"), self.directory / volume["name"], 0o660
        if kind == "persistentVolumeClaim":
            claim = self.fetch("persistentvolumeclaims", source["claimName"])
            if not claim or "deletionTimestamp" in claim["metadata"]:
                return False
            folder = self.kubelet.provision(claim)
            if security.get("fsGroupChangePolicy") == "OnRootMismatch" and folder.stat().st_gid == group:
                group = None
        elif kind == "emptyDir":
            folder.mkdir()
            folder.chmod(0o777)
        else:
            assert kind in ("configMap", "secret") and "items" not in source, f"unknown form: {volume}"
            if not (found := self.fetch(f"{kind.lower()}s", source.get("name") or source["secretName"])):
                return False
            decode, bits = base64.b64decode if kind == "secret" else str.encode, 0o440
            folder.mkdir()
            project(folder, {name: decode(text) for name, text in found.get("data", {}).items()}, source["defaultMode"])
        if group is not None:
            give_to_group(folder, group, bits)
        self.volumes[volume["name"]] = str(folder)
        return True

    def service_variables(self):
        variables = {}
        for service in self.api.items(f"/api/v1/namespaces/{self.namespace}/services"):
            name = service["metadata"]["name"].upper().replace("-", "_")
            host, port = service["spec"]["clusterIP"], service["spec"]["ports"][0]["port"]
            variables |= {f"{name}_SERVICE_HOST": host, f"{name}_SERVICE_PORT": port,
                          f"{name}_PORT": f"tcp://{host}:{port}"}
        return variables if self.spec["enableServiceLinks"] else {}

    # ---- Probes and status ----

    def verdicts(self, kind, container):
        """Runs a probe while the container runs. Yields True or False whenever a threshold is met."""
        probe, results = self.main.get(f"{kind}Probe"), []
        if not probe:
            yield True
            return
        due = time.monotonic() + probe.get("initialDelaySeconds", 0)
        while not self.deleted.wait(due - time.monotonic()) and not container.ended():
            due = time.monotonic() + probe["periodSeconds"]
            code, output = container.execute(probe["exec"]["command"], probe["timeoutSeconds"])
            if not (good := code == 0):
                with open(self.directory / "log", "a") as log:
                    print(f"kubelet: the {kind} probe has failed: {output.strip()}", file=log)
            results.append(good)
            self.probes[kind].append(good)
            threshold = probe["successThreshold" if good else "failureThreshold"]
            if results[-threshold:] == [good] * threshold:
                yield good

    def stop_for(self, kind, container):
        if not self.deleted.is_set():
            container.stop(self.main[f"{kind}Probe"].get("terminationGracePeriodSeconds", self.grace_seconds))

    def probe_life(self, container):
        if not next(self.verdicts("startup", container), False):
            self.stop_for("startup", container)
            return
        self.kubelet.spawn(self.probe_readiness, container)
        if not all(self.verdicts("liveness", container)):
            self.stop_for("liveness", container)

    def probe_readiness(self, container):
        for ready in self.verdicts("readiness", container):
            if ready != self.ready:
                self.report(container, ready)

    def report(self, container, ready):
        with self.reporting:
            if container is not self.container or self.vanished:
                return
            running = not container.ended()
            self.ready = ready and running
            state = {"running": {"startedAt": now()} if running else None,
                     "waiting": None if running else {"reason": "CrashLoopBackOff"}}
            self.api.call("PATCH", path_of("pods", self.subject) + "/status", {
                "metadata": {"uid": self.uid},
                "status": {
                    "phase": "Running", "podIP": self.network.address, "podIPs": [{"ip": self.network.address}],
                    "conditions": [{"type": kind, "status": str(self.ready), "lastTransitionTime": now()}
                                   for kind in ("ContainersReady", "Ready")],
                    "containerStatuses": [{"name": self.main["name"], "image": self.main["image"], "imageID": "",
                                           "ready": self.ready, "state": state,
                                           "restartCount": len(self.exit_codes) - (not running)}]}})

    # ---- Life ----

    def start(self, spec):
        security = {**self.spec["securityContext"], **spec.get("securityContext", {})}
        self.container = Container(self.kubelet.images[spec["image"]], spec, security, self.network, self.volumes,
                                   self.service_variables(), self.directory)
        return self.container

    def await_end(self, container):
        while not container.ended() and not self.deleted.wait(0.05):
            pass
        return container.stop(self.grace_seconds)

    def tries(self):
        """Yields before each start, until the pod is deleted."""
        pause = 0
        if not self.deleted.is_set():
            yield
        while not self.deleted.wait(pause):
            yield
            pause = min(2 * pause or BACK_OFF_SECONDS, BACK_OFF_SECONDS_MAX)

    def live(self):
        for volume in self.spec["volumes"]:
            while not self.make_volume(volume) and not self.deleted.wait(POLL_SECONDS):
                pass
        for spec in self.spec.get("initContainers", []):
            any(self.await_end(self.start(spec)) == 0 for _ in self.tries())
        for _ in self.tries():
            container = self.start(self.main)
            self.report(container, False)
            self.kubelet.spawn(self.probe_life, container)
            self.exit_codes.append(self.await_end(container))
            self.report(container, False)
        self.network.close()
        if not self.vanished:
            self.api.call("DELETE", path_of("pods", self.subject),
                          {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}})

    def vanish(self):
        """Its machine is gone, with the disk. Nobody is told: no peer, and not the API server."""
        self.vanished, self.grace_seconds = True, 0
        self.network.unplug()
        self.deleted.set()
        self.container.stop(0)
        for name in self.volumes.values():
            shutil.rmtree(name)


class Kubelet:
    def __init__(self, api, directory, images):
        self.api, self.directory, self.images = api, Path(directory), images
        self.pods, self.threads, self.errors, self.stopping = {}, [], [], threading.Event()

    def __enter__(self):
        self.api.call("POST", "/api/v1/nodes", {"metadata": {"name": NODE}})
        self.spawn(self.watch)
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.threads[0].join()
        for pod in self.pods.values():
            pod.deleted.set()
        for thread in self.threads:
            thread.join()

    def spawn(self, function, *arguments):
        def guarded():
            try:
                function(*arguments)
            except Exception:
                self.errors.append(traceback.format_exc())
        self.threads.append(thread := threading.Thread(target=guarded, daemon=True))
        thread.start()

    def watch(self):
        while not self.stopping.wait(POLL_SECONDS):
            listed = {subject["metadata"]["uid"]: subject for subject in self.api.items("/api/v1/pods")}
            for uid, pod in self.pods.items():
                if uid not in listed or "deletionTimestamp" in listed[uid]["metadata"]:
                    pod.deleted.set()
            for uid, subject in listed.items():
                if uid not in self.pods and self.bind(subject):
                    self.pods[uid] = Pod(self, subject)
                    self.spawn(self.pods[uid].live)
            for snapshot in self.api.items(f"{SNAPSHOTS}/volumesnapshots"):
                if "status" not in snapshot:
                    self.take(snapshot)

    def bind(self, subject):
        return self.api.call("POST", path_of("pods", subject) + "/binding", {
            "metadata": {key: subject["metadata"][key] for key in ("name", "uid")}, "target": {"name": NODE}})

    # ---- Storage ----

    def provision(self, claim):
        """A new file system belongs to root, and has lost+found."""
        folder = self.directory / claim["metadata"]["uid"]
        source = claim["spec"].get("dataSource")
        if not folder.exists() and source:
            assert source["kind"] == "VolumeSnapshot", f"unknown form: {source}"
            run("cp", "-a", self.directory / f"{claim['metadata']['namespace']}.{source['name']}", folder)
        (folder / "lost+found").mkdir(0o700, parents=True, exist_ok=True)
        return folder

    def take(self, snapshot):
        """The volume as it is at one instant."""
        namespace, name = snapshot["metadata"]["namespace"], snapshot["metadata"]["name"]
        claim = self.api.call("GET", f"/api/v1/namespaces/{namespace}/persistentvolumeclaims/"
                                     + snapshot["spec"]["source"]["persistentVolumeClaimName"])
        folder = self.provision(claim)
        frozen = [pid for pod in self.pods.values() if str(folder) in pod.volumes.values() and pod.container
                  for first in pod.container.pids()[:1] for pid in warden.stop_tree(first)]
        run("cp", "-a", folder, self.directory / f"{namespace}.{name}")
        warden.send(frozen, signal.SIGCONT)
        self.api.call("PATCH", f"{SNAPSHOTS}/namespaces/{namespace}/volumesnapshots/{name}",
                      {"status": {"readyToUse": True}})
