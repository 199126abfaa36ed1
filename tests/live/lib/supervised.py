# SPDX-License-Identifier: Apache-2.0
"""One `tidemark-region` under a supervisor that starts it again at once after exit code 75, as systemd would."""

import json
import os
import re
import shutil
import signal
import subprocess
import threading

from lib import postgresql
from lib import warden
from lib.cluster import BUILD, DEADLINE, ROOT, USA, Client, wait_until
from lib.processes import free_ports, hold_port

PROGRAM = os.path.abspath(os.path.join(BUILD, "tidemark-region"))
START_AGAIN = 75
SANITIZER_REPORT = re.compile(r"ERROR: \w+Sanitizer|WARNING: ThreadSanitizer|runtime error:|check failed")


class Region:
    """`store` is a URL, or None for LevelDB. The port and the data directory stay the same over all starts."""

    wrapper = ()  # a command that executes the program, such as taskset

    def __init__(self, store, *options, name=USA, environment=None, parent=None):
        self.store, self.options, self.name = store, options, name
        self.environment = postgresql.environment(TSAN_OPTIONS=f"suppressions={ROOT}/tests/tsan.supp",
                                                  **(environment or {}))
        self.directory = warden.directory("tidemark-region-", parent)
        self.data = os.path.join(self.directory, "data")
        self.port = free_ports(2)
        self.peer_port = self.port + 1
        self.holds = [hold_port(self.port), hold_port(self.peer_port)]
        self.exits = []  # the status of each process that has ended; a signal is negative
        self.process, self.supervisor, self.ending, self.again = None, None, False, True
        self.ready, self.lock = threading.Event(), threading.Lock()

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.close()

    def command(self):
        return [*self.wrapper, PROGRAM, "--region", self.name, "--data", self.data,
                "--listen", f"127.0.0.1:{self.port}", "--peer-listen", f"127.0.0.1:{self.peer_port}",
                *(("--store", self.store) if self.store else ()), *self.options]

    def launch(self, again=True, until_ready=False):
        """Does not wait until the Region serves. Without `again`, the first exit is the last."""
        self.ending, self.again = not again and not until_ready, again
        self._spawn()
        self.supervisor = threading.Thread(target=self._supervise, daemon=True)
        self.supervisor.start()
        return self

    def start(self, again=True):
        """A start that a slow server has broken off is repeated, also without `again`."""
        return self.launch(again, until_ready=True).wait_ready()

    def _spawn(self):
        with open(os.path.join(self.directory, "log"), "ab") as log:
            self.process = warden.start(self.command(), stdout=subprocess.PIPE, stderr=log, text=True,
                                        env=self.environment)

    def _supervise(self):
        while True:
            with self.process.stdout as lines:
                for line in lines:
                    if line.startswith("ready"):
                        if not self.again:
                            self.ending = True
                        self.ready.set()
            self.ready.clear()
            self.exits.append(warden.wait(self.process))
            with self.lock:
                if self.ending or self.exits[-1] != START_AGAIN:
                    return
                self._spawn()

    def wait_ready(self):
        wait_until(f"{self.name} is ready", lambda: self.ready.is_set() or not self.supervisor.is_alive())
        assert self.supervisor.is_alive(), f"{self.name} ended with {self.exits}:\n{self.log()[-4000:]}"
        return self

    def wait_ended(self):
        """Gives the status after which the supervisor starts no further process."""
        self.supervisor.join(DEADLINE)
        assert not self.supervisor.is_alive(), f"{self.name} still runs, after {self.exits}:\n{self.log()[-4000:]}"
        return self.exits[-1]

    def end(self, number=signal.SIGTERM):
        """Sends the signal, starts no further process, and gives the exit status."""
        with self.lock:
            self.ending = True
            self.process.send_signal(number)
        return self.wait_ended()

    def kill(self):
        return self.end(signal.SIGKILL)

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)

    def resume(self):
        self.process.send_signal(signal.SIGCONT)

    def close(self):
        if self.process:
            self.kill()
            log = self.log()
            report = SANITIZER_REPORT.search(log)
            assert not report, log[report.start():report.start() + 6000]
        shutil.rmtree(self.directory, ignore_errors=True)

    def log(self):
        with open(os.path.join(self.directory, "log"), errors="replace") as log:
            return log.read()

    def client(self, **options):
        return Client(self.name, self.port, **options)

    def status(self):
        status, _, content = self.client().http("GET", "/tidemark/status")
        assert status == 200, content
        return json.loads(content)
