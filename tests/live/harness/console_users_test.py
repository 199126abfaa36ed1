#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""The console's panel of a service's users, in a real browser. With TIDEMARK_SHOTS=FOLDER it leaves a picture there."""

import os
import unittest

from lib.browser import MISSING, Browser
from lib.cluster import EUROPE, USA, main, wait_until
from lib.pages import SHOTS
from lib.stacks import Stacks


@unittest.skipIf(MISSING, f"no browser to test with: {MISSING} is not installed")
class Panel(unittest.TestCase):
    def see(self, region, text):
        def shown():
            self.assertIn(text, self.browser.run(
                "document.dispatchEvent(new Event('visibilitychange'));"
                "return document.querySelector(arguments[0])?.outerHTML ?? ''", f"#users [data-region='{region}']"))
            return True
        wait_until(f"{region} shows {text}", shown, poll=0.05)

    def click(self, label):
        self.browser.run("document.querySelector(arguments[0]).click()", f"[aria-label='{label}']")

    def test_buttons_move_the_users(self):
        self.browser = self.enterContext(Browser())
        cluster = self.enterContext(Stacks("--routing", "ttl=0s"))
        self.browser.show(1280)
        self.browser.open(cluster.control + "/")
        self.see(USA, "100 % of new users")
        self.assertEqual([cluster.visit(path) for path in ("/add/a/1", "/get/a", "/status/500")], [USA, USA, 500])
        self.click(f"Switch off in {USA}")
        self.see(EUROPE, "100 % of new users")
        self.assertEqual(cluster.visit(), EUROPE)
        self.click(f"Kill service in {USA}")
        self.see(USA, "Restart service")
        self.see(USA, "2 succeeded, 1 failed")
        self.see(EUROPE, "1 succeeded, 0 failed")
        self.browser.open(cluster.control + "/")  # the server has the history
        self.see(USA, "2 succeeded, 1 failed")
        self.see(USA, "route off")
        if SHOTS:
            self.browser.picture(os.path.join(SHOTS, "users.png"), height=900)
        self.browser.run("document.getElementById('heal-all').click()")
        shown = wait_until("the page says what healing leaves", lambda: self.browser.text("[role=alert]"))
        self.assertEqual(cluster.copy(USA)["state"], "running")
        left, = cluster.ask("POST", "/v1/heal")["notes"]  # the routing control
        self.assertIn(left.replace("`", ""), shown)
        self.browser.show(360)
        self.assertLessEqual(self.browser.run("return document.documentElement.scrollWidth"), 360)


if __name__ == "__main__":
    main()
