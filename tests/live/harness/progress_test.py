#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`tidemark report` shows the progress of a long judgement. A mock plays the control API, because a real cluster needs
millions of requests to judge for ten seconds."""

import http.server
import json
import subprocess
import threading
import unittest

from lib.cluster import DEADLINE, TIDEMARK, main


class SlowJudge(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status, body = 200, {"journal": {"judging": {"pass": 2, "percent": 37}}}
        if self.path != "/v1/status":
            self.server.finished.wait(DEADLINE)
            status, body = 500, {"error": "the judge has given up"}
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


class Progress(unittest.TestCase):
    def test_the_command_prints_progress_and_goes_on_waiting(self):
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), SlowJudge))
        server.finished = threading.Event()
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        with subprocess.Popen([TIDEMARK, "report", "--control", f"127.0.0.1:{server.server_port}"],
                              stderr=subprocess.PIPE, text=True) as command:
            first = command.stderr.readline()
            server.finished.set()
            self.assertRegex(first, r"\b2\b.* 37 %")
            self.assertIn("the judge has given up", command.stderr.read())
        self.assertEqual(command.returncode, 2)


if __name__ == "__main__":
    main()
