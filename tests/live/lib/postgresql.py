# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL servers of a test's own: a primary, alone or with synchronous standbys, and the manager that promotes one.

    with Servers(standbys=2) as servers:      # raises unittest.SkipTest without PostgreSQL
        servers.url()                         # names all three
        servers.primary.kill()                # or hang(), and later resume()
        servers.promote().psql("SELECT 1")

initdb runs once for each test program, and every server is a copy of its result. Servers listen on free loopback ports
only, and run as `nobody` when the test runs as root. They have the settings that docs/guides/postgresql.md asks for.
They do not call fsync unless a test sets it: a killed process loses nothing that the kernel has."""

import concurrent.futures
import ctypes
import functools
import glob
import os
import pwd
import shutil
import signal
import subprocess
import threading
import unittest

from lib import warden
from lib.cluster import DEADLINE, wait_until
from lib.processes import children_of, free_ports, hold_port

USER, DATABASE = "tidemark", "postgres"
SETTINGS = {
    "listen_addresses": "127.0.0.1", "unix_socket_directories": "",
    "idle_in_transaction_session_timeout": "1min", "autovacuum_naptime": "5s",
    "dynamic_shared_memory_type": "mmap",  # in the data directory, so that a killed server leaves nothing in /dev/shm
    "wal_keep_size": "256MB", "wal_retrieve_retry_interval": "100ms",
    "fsync": "off", "shared_buffers": "16MB",
}
QUORUM = "ANY 1 (*)"
template_lock = threading.Lock()


def find_programs():
    """The directory of the newest server. Debian keeps it off the PATH."""
    found = sorted(glob.glob("/usr/lib/postgresql/*/bin/initdb"), key=lambda path: float(path.split("/")[4]))
    initdb = shutil.which("initdb") or (found[-1] if found else None)
    return initdb and os.path.dirname(os.path.realpath(initdb))


PROGRAMS = find_programs()
MISSING = "PostgreSQL is not installed (apt-get install postgresql)"
needed = unittest.skipUnless(PROGRAMS, MISSING)  # a decorator for tests and their classes


def environment(**more):
    """This process's environment without libpq's variables, which could lead to another server."""
    return {**{name: value for name, value in os.environ.items() if not name.startswith("PG")}, **more}


def unprivileged():
    """Options of subprocess.Popen for programs that refuse to run as root."""
    if os.geteuid() != 0:
        return {}
    nobody = pwd.getpwnam("nobody")
    return {"user": nobody.pw_uid, "group": nobody.pw_gid, "extra_groups": []}


def hand_over(path):
    """Gives a file or a directory to the servers' user."""
    if owner := unprivileged():
        os.chown(path, owner["user"], owner["group"])
    return path


def run(*command, stdin=""):
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=DEADLINE,
                          cwd="/", env=environment(), check=False, **unprivileged())
    assert done.returncode == 0, f"{command} ended with {done.returncode}: {done.stderr}"
    return done.stdout.strip()


@functools.cache
def template(initdb_options):
    data = os.path.join(hand_over(warden.directory("tidemark-initdb-")), "data")
    run(f"{PROGRAMS}/initdb", "--no-sync", "--auth=trust", "--no-locale", "--encoding=UTF8", "--username", USER,
        *initdb_options, data)
    # The templates are two thirds of the files that each server copies.
    run(f"{PROGRAMS}/postgres", "--single", "-F", "-c", "exit_on_error=on", "-D", data, DATABASE, stdin=(
        "UPDATE pg_database SET datistemplate = false\nDROP DATABASE template0\nDROP DATABASE template1\n"))
    return data


def side_by_side(function, subjects):
    with concurrent.futures.ThreadPoolExecutor(max(1, len(subjects))) as pool:
        return list(pool.map(function, subjects))


class Server:
    wrapper = ()  # a command that executes the server, with the test's own rights
    variables: dict[str, str] = {}  # of the server's environment

    def __init__(self, data, settings):
        self.data, self.settings = data, dict(settings)
        self.port, self.process, self.hung = None, None, False

    @property
    def address(self):
        return f"127.0.0.1:{self.port}"

    @property
    def answers(self):
        return self.process is not None and not self.hung

    def url(self, user=USER, query=""):
        return url([self], user, query)

    def log(self):
        with open(self.data + ".log", errors="replace") as log:
            return log.read()

    def pids(self):
        return [self.process.pid, *children_of(self.process.pid)]

    def psql(self, *statements, user=USER):
        """Runs each statement in a transaction of its own. Gives the rows as lines, with `|` between columns."""
        return run(f"{PROGRAMS}/psql", "-XAtqw", "-v", "ON_ERROR_STOP=1", self.url(user),
                   *(f"--command={statement}" for statement in statements))

    def configure(self, **settings):
        """A running server reads the settings a moment later."""
        self.settings.update(settings)
        path = os.path.join(self.data, "postgresql.conf")
        with open(path + ".new", "w") as file:
            file.writelines(f"{name} = '{value}'\n" for name, value in self.settings.items())
        os.replace(hand_over(path + ".new"), path)
        if self.process:
            self.process.send_signal(signal.SIGHUP)

    def start(self):
        """Returns when the server takes connections. A server that ran before keeps its port."""
        if self.port:
            assert self._start_on(self.port), self.log()
        else:  # another test may take a port between our look and the server's bind
            assert any(self._start_on(free_ports(1)) for _ in range(3)), self.log()
        return self

    def _start_on(self, port):
        if port != self.port:
            self.hold = hold_port(port)
        self.port = port
        self.configure(port=port)
        with open(self.data + ".log", "ab") as log:
            self.process = warden.start([*self.wrapper, f"{PROGRAMS}/postgres", "-D", self.data], stdout=log,
                                        stderr=log, cwd="/", env=environment(**self.variables),
                                        start_new_session=True, **({} if self.wrapper else unprivileged()))
        wait_until(f"the server in {self.data} starts", lambda: self.process.poll() is not None or self._is_ready())
        if self.process.poll() is not None:
            self.kill()
        return self.process is not None

    def _is_ready(self):
        try:
            with open(os.path.join(self.data, "postmaster.pid")) as file:
                pid, _, _, _, _, _, memory, state = file.read().splitlines()
        except (FileNotFoundError, ValueError):
            return False
        if int(pid) != self.process.pid or state.strip() != "ready":
            return False
        # A killed server would leave its System V segment behind. With IPC_RMID it goes with its last process.
        ctypes.CDLL(None).shmctl(int(memory.split()[1]), 0, None)
        return True

    def stop(self):
        """A clean shutdown, which writes all pages to their files."""
        self.process.send_signal(signal.SIGINT)
        warden.wait(self.process, DEADLINE)
        self.process = None

    def kill(self):
        """kill -9 of all its processes at once."""
        if self.process:
            warden.kill(self.process)
        self.process, self.hung = None, False

    def hang(self):
        """Stops all its processes. The kernel still accepts connections and bytes for them."""
        warden.stop_tree(self.process.pid)
        self.hung = True

    def resume(self):
        warden.send(self.pids(), signal.SIGCONT)
        self.hung = False

    def follow(self, primary):
        self.configure(primary_conninfo=f"host=127.0.0.1 port={primary.port} user={USER}")

    def detach(self):
        """Makes a standby leave its primary. Gives the position up to which it has the primary's log."""
        self.configure(primary_conninfo="")
        return int(wait_until(f"{self.address} has left its primary", lambda: self.psql(
            "SELECT greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0' "
            "WHERE NOT EXISTS (SELECT FROM pg_stat_wal_receiver)")))


def url(servers, user=USER, query=""):
    return f"postgresql://{user}@{','.join(each.address for each in servers)}/{DATABASE}{query and '?' + query}"


class Servers:
    """A primary and its standbys. With standbys, a commit waits for one of them, and nothing switches that off."""

    def __init__(self, standbys=0, settings=None, initdb=("--wal-segsize=1", "--data-checksums"), parent=None):
        if not PROGRAMS:
            raise unittest.SkipTest(MISSING)
        self.initdb = tuple(initdb)
        self.directory = hand_over(warden.directory("tidemark-postgresql-", parent))
        settings = {**SETTINGS, "synchronous_standby_names": QUORUM if standbys else "", **(settings or {})}
        self.all = [Server(os.path.join(self.directory, f"server-{n}"), settings) for n in range(1 + standbys)]
        self.primary, *self.standbys = self.all

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.stop()

    def start(self):
        with template_lock:
            source = template(self.initdb)
        side_by_side(lambda server: run("cp", "-a", source, server.data), self.all)
        self.primary.start()
        side_by_side(self._start_standby, self.standbys)
        self.wait_for_standbys()
        return self

    def _start_standby(self, server):
        run("touch", os.path.join(server.data, "standby.signal"))
        server.follow(self.primary)
        server.start()

    def stop(self):
        for server in self.all:
            server.kill()
        shutil.rmtree(self.directory, ignore_errors=True)

    def url(self, user=USER, query=""):
        return url(self.all, user, query)

    def psql(self, *statements, user=USER):
        return self.primary.psql(*statements, user=user)

    def wait_for_standbys(self):
        if count := sum(server.answers for server in self.standbys):
            wait_until(f"{count} standbys follow {self.primary.address}", lambda: count == int(self.psql(
                "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND sync_state = 'quorum'")))

    def promote(self):
        """Promotes the standby that has every commit, and gives it. The others follow it.

        All standbys leave the old primary first, so that it can commit nothing more if it wakes up. The new primary
        commits only while it has a standby: start with two, or call `rejoin`."""
        candidates = [server for server in self.standbys if server.answers]
        positions = side_by_side(Server.detach, candidates)
        self.primary = candidates[positions.index(max(positions))]
        self.standbys.remove(self.primary)
        assert self.psql("SELECT pg_promote()") == "t", self.primary.log()
        for server in self.standbys:
            server.follow(self.primary)
        self.wait_for_standbys()
        return self.primary

    def rejoin(self, server):
        """Makes a former primary a standby on its old port, from a fresh copy of the primary."""
        server.kill()
        shutil.rmtree(server.data)
        run(f"{PROGRAMS}/pg_basebackup", "--no-sync", "--checkpoint=fast", "-d", self.primary.url(), "-D", server.data)
        self.standbys.append(server)
        self._start_standby(server)
        self.wait_for_standbys()
