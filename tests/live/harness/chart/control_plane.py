# SPDX-License-Identifier: Apache-2.0
"""A real etcd, kube-apiserver and kube-controller-manager, from PATH.

They run in the test's own network namespace, so their usual ports are free and no other server is in reach."""

import http.client
import json
import os
import secrets
import ssl
import subprocess

from lib import warden
from lib.cluster import DEADLINE, wait_until

NODE_ADDRESS, PORT = "10.77.0.1", 6443
CONTROLLERS = "statefulset,endpointslice,garbagecollector,pvc-protection,serviceaccount"
# The kind of the CSI snapshotter. The stand-in kubelet takes the snapshots.
SNAPSHOTS = "/apis/snapshot.storage.k8s.io/v1"
SNAPSHOT_DEFINITION = {
    "metadata": {"name": "volumesnapshots.snapshot.storage.k8s.io",
                 "annotations": {"api-approved.kubernetes.io": "unapproved, for a test"}},
    "spec": {"group": "snapshot.storage.k8s.io", "scope": "Namespaced",
             "names": {"kind": "VolumeSnapshot", "plural": "volumesnapshots"},
             "versions": [{"name": "v1", "served": True, "storage": True, "schema": {
                 "openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}}


def run(*command, status=0, **options):
    """Standard output; standard error if the command is expected to fail."""
    done = subprocess.run(command, capture_output=True, text=True, timeout=3 * DEADLINE, check=False, **options)
    assert done.returncode == status, f"{command} ended with {done.returncode}:\n{done.stdout}{done.stderr}"
    return done.stderr if status else done.stdout


def make_certificate(stem, address):
    """A certificate that is its own CA, in STEM.crt and STEM.key."""
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "1",
        "-subj", "/CN=test", "-addext", f"subjectAltName=IP:{address}", "-keyout", f"{stem}.key", "-out", f"{stem}.crt")
    return f"{stem}.crt", f"{stem}.key"


def path_of(plural, subject):
    return f"/api/v1/namespaces/{subject['metadata']['namespace']}/{plural}/{subject['metadata']['name']}"


class ControlPlane:
    def __init__(self, directory):
        self.directory, self.token, self.processes = directory, secrets.token_hex(16), []
        self.certificate, self.key = make_certificate(f"{directory}/server", "127.0.0.1")
        self.tls = ssl.create_default_context(cafile=self.certificate)

    def __enter__(self):
        with open(f"{self.directory}/tokens.csv", "w") as tokens:
            tokens.write(f"{self.token},tester,1,system:masters\n")
        self.launch("etcd", f"--data-dir={self.directory}/etcd", "--unsafe-no-fsync",
                    "--listen-client-urls=http://127.0.0.1:2379", "--advertise-client-urls=http://127.0.0.1:2379")
        self.launch("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1",
                    f"--secure-port={PORT}", f"--advertise-address={NODE_ADDRESS}", f"--token-auth-file={tokens.name}",
                    f"--tls-cert-file={self.certificate}", f"--tls-private-key-file={self.key}",
                    "--authorization-mode=RBAC", "--service-cluster-ip-range=10.78.0.0/24",
                    "--service-account-issuer=test", f"--service-account-key-file={self.certificate}",
                    f"--service-account-signing-key-file={self.key}")
        wait_until("the API server is ready", self.is_ready, poll=0.3)
        self.call("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", SNAPSHOT_DEFINITION)
        self.launch("kube-controller-manager", f"--kubeconfig={self.kubeconfig('default')}", "--secure-port=0",
                    "--leader-elect=false", f"--controllers={CONTROLLERS}")
        wait_until("snapshots are known", lambda: self.call("GET", f"{SNAPSHOTS}/volumesnapshots"))
        return self

    def __exit__(self, *_):
        for process in self.processes:
            warden.kill(process)

    def launch(self, program, *arguments):
        with open(f"{self.directory}/{program}.log", "w") as log:
            self.processes.append(warden.start([program, *arguments], stdout=log, stderr=log,
                                               env={"PATH": os.environ["PATH"]}))

    def is_ready(self):
        try:
            return self.exchange("GET", "/readyz")[0] == 200
        except OSError:
            with open(f"{self.directory}/kube-apiserver.log") as log:
                raise AssertionError(log.read()[-2000:]) from None

    def kubeconfig(self, namespace):
        path = f"{self.directory}/kubeconfig-{namespace}"
        with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w") as file:
            json.dump({
                "apiVersion": "v1", "kind": "Config", "current-context": "test",
                "clusters": [{"name": "test", "cluster": {"server": f"https://127.0.0.1:{PORT}",
                                                          "certificate-authority": self.certificate}}],
                "users": [{"name": "test", "user": {"token": self.token}}],
                "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test", "namespace": namespace}}],
            }, file)
        return path

    def exchange(self, method, path, body=None):
        connection = http.client.HTTPSConnection("127.0.0.1", PORT, context=self.tls, timeout=DEADLINE)
        try:
            connection.request(method, path, body and json.dumps(body), {
                "Authorization": f"Bearer {self.token}",
                "Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"})
            answer = connection.getresponse()
            return answer.status, answer.read()
        finally:
            connection.close()

    def call(self, method, path, body=None):
        """None if the object is gone, or another one has taken its name."""
        status, content = self.exchange(method, path, body)
        if status in (404, 409) or (status == 422 and b"metadata.uid" in content):
            return None
        assert status < 300, f"{method} {path}: {status} {content!r}"
        return json.loads(content)

    def items(self, path):
        return self.call("GET", path)["items"]
