# SPDX-License-Identifier: Apache-2.0
"""What the cases of replication/store_test.py stand on: their servers and Regions, and two things that may lie between
them."""

import contextlib
import functools
import os
import secrets
import select
import shutil
import socket
import socketserver
import ssl
import threading
import unittest

from lib import postgresql
from lib import warden
from lib.cluster import wait_until
from lib.postgresql import Servers, hand_over
from lib.processes import free_ports
from lib.store_clients import TABLE
from lib.supervised import Region

NEEDS_A_PERSON = 1
TLS_RECORD_BYTES_MAX = 16384
shared_lock = threading.Lock()


@functools.cache
def shared_servers():
    """For cases that do no harm to the server. The role `guarded` needs TLS and a password."""
    servers = Servers(settings={"max_connections": 200}).start()
    data = servers.primary.data
    for name in ("server", "stranger"):
        postgresql.run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                       "-subj", "/CN=127.0.0.1", "-keyout", f"{data}/{name}.key", "-out", f"{data}/{name}.crt")
    with open(f"{data}/pg_hba.conf", "w") as rules:
        rules.write("hostssl all guarded 127.0.0.1/32 scram-sha-256\n"
                    f"host all {postgresql.USER},powerless 127.0.0.1/32 trust\n")
    servers.primary.configure(ssl="on")
    wait_until("the server speaks TLS", lambda: servers.psql("SHOW ssl") == "on")
    servers.psql("CREATE ROLE guarded LOGIN PASSWORD 'right-secret'", "GRANT CREATE ON DATABASE postgres TO guarded",
                 "CREATE ROLE powerless LOGIN")
    return servers


class Case(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.name = "t" + secrets.token_hex(4)
        self.schema = f"{self.name}_us_east_1"

    @property
    def shared(self):
        with shared_lock:
            return shared_servers()

    def servers(self, standbys=0):
        return self.enterContext(Servers(standbys))

    def region(self, url, *options, **more):
        """Not yet started. All Regions of a case have the same rows."""
        region = Region(url, *(("--store-name", self.name) if url else ()), *options, **more)
        self.addCleanup(region.close)
        return region

    def serving(self, url, *options, again=True, sort=False, **more):
        region = self.region(url, *options, **more).start(again)
        region.client().create(TABLE, sort)
        return region

    def refused(self, region, text):
        self.assertEqual(region.launch(again=False).wait_ended(), NEEDS_A_PERSON, region.log())
        self.assertIn(text, region.log())

    def tell(self, figure):
        print(f"    {self._testMethodName}: {figure}\n", end="", flush=True)


class SideBySide(unittest.TestSuite):
    """Runs each case in a thread of its own."""

    def run(self, result, debug=False):
        for outcome in postgresql.side_by_side(lambda case: case.run(unittest.TestResult()), list(self)):
            result.testsRun += outcome.testsRun
            result.errors += outcome.errors
            result.failures += outcome.failures
            result.skipped += outcome.skipped
        return result


@contextlib.contextmanager
def pgbouncer(server, settings):
    """Gives its URL."""
    program = shutil.which("pgbouncer", path=os.environ["PATH"] + ":/usr/sbin")
    if not program:
        raise unittest.SkipTest("PgBouncer is not installed (apt-get install pgbouncer)")
    path, port = os.path.join(hand_over(warden.directory("tidemark-pgbouncer-")), "pgbouncer.ini"), free_ports(1)
    with open(path, "w") as file:
        file.write(f"[databases]\npostgres = host=127.0.0.1 port={server.port} user={postgresql.USER}\n"
                   f"[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\n"
                   f"auth_type = any\n{settings}\n")
    process = warden.start([program, "--quiet", hand_over(path)], **postgresql.unprivileged())
    url = f"postgresql://{postgresql.USER}@127.0.0.1:{port}/postgres"
    try:
        wait_until("PgBouncer serves", lambda: postgresql.run(f"{postgresql.PROGRAMS}/psql", "-Xwc", "SELECT", url))
        yield url
    finally:
        warden.kill(process)


def relay_in_large_records(client, upstream):
    """Holds an answer until it is whole, and sends it so that its last record is full."""
    answer = b""
    while True:
        readable = select.select([client, upstream], [], [])[0][0]
        if not (received := readable.recv(1 << 16)):
            return
        if readable is client:
            upstream.sendall(received)
        elif (answer := answer + received)[-6:-1] == b"Z\0\0\0\5":  # ReadyForQuery
            first = len(answer) % TLS_RECORD_BYTES_MAX
            client.sendall(answer[:first])
            client.sendall(answer[first:])
            answer = b""


@contextlib.contextmanager
def large_tls_records(server):
    """Gives the URL of a proxy that sends TLS records of 16 KiB, as some clouds do. PostgreSQL 15 sends 8 KiB."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"{server.data}/server.crt", f"{server.data}/server.key")

    def serve(plain, *_):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", server.port)) as upstream:
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            plain.recv(8, socket.MSG_WAITALL)  # SSLRequest
            plain.sendall(b"S")
            with context.wrap_socket(plain, server_side=True) as client:
                relay_in_large_records(client, upstream)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), serve) as proxy:
        proxy.daemon_threads = True
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        try:
            yield f"postgresql://{postgresql.USER}@127.0.0.1:{proxy.server_address[1]}/postgres?sslmode=require"
        finally:
            proxy.shutdown()
