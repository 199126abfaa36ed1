#!/usr/bin/env -S PYTHONPATH=tests/live /usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Makes the manual's screenshots from a real failover: the console, the top of the report, and a drill's page.

    TIDEMARK_BUILD=build/release tests/live/harness/screenshots.py docs/pictures

It needs Chromium and boto3. harness/manual_test.py runs it too, so that it keeps working."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from lib.browser import Browser
from lib.cluster import BUILD, DEADLINE, EUROPE, ROOT, USA, Cluster, wait_until

CONSOLE_WIDTH, REPORT_WIDTH, DRILL_HEIGHT = 1280, 1100, 790
SHOP = "docs/examples/shop"
BOTTOM = "return Math.ceil(document.getElementById(arguments[0]).getBoundingClientRect().bottom) + 12"


def lose_a_region(cluster: Cluster) -> None:
    """The example's program writes, and its home Region loses its disk."""
    cluster.command("tables", "load", f"{ROOT}/chaos/clients/examples/orders.yaml")
    cluster.command("link", "delay", USA, EUROPE, "500")
    environment = {**os.environ, "AWS_ENDPOINT_URL_DYNAMODB": cluster.endpoint(), "AWS_ACCESS_KEY_ID": "any",
                   "AWS_SECRET_ACCESS_KEY": "any"}
    with subprocess.Popen([sys.executable, f"{ROOT}/chaos/run/example/orders.py"], env=environment,
                          stdout=subprocess.DEVNULL) as program:
        wait_until("orders reach the other Region",
                   lambda: cluster.client(EUROPE).call("Scan", TableName="orders", Select="COUNT")["Count"] > 150)
        cluster.command("region", "wipe", USA)
        program.wait(DEADLINE)


def take_drill(folder: Path) -> tuple[subprocess.CompletedProcess[str], str]:
    """Runs the README's drill in a folder that looks like a clone. Returns its shell, and the text of its page."""
    script, = re.findall(r"```sh\n([^`]*tidemark drill[^`]*)```", Path(ROOT, "README.md").read_text())
    with Browser() as browser, tempfile.TemporaryDirectory() as clone:
        shop = shutil.copytree(Path(ROOT, SHOP), Path(clone, SHOP), ignore=shutil.ignore_patterns("runs"))
        Path(clone, "build").mkdir()
        Path(clone, "build/release").symlink_to(os.path.abspath(BUILD))
        done = subprocess.run(["bash", "-c", script.replace("tidemark drill", "tidemark drill --jobs 8")], cwd=clone,
                              text=True, capture_output=True, timeout=8 * DEADLINE)
        browser.show(CONSOLE_WIDTH)
        page, = Path(shop).glob("runs/drill/*/report.html")
        browser.open(str(page))
        browser.picture(folder / "drill.png", height=DRILL_HEIGHT)
        return done, browser.text("body")


def take(folder: Path) -> dict[str, str]:
    """Writes the pictures. Returns the text that each one's page had."""
    texts = {}
    with Cluster([USA, EUROPE]) as cluster, Browser() as browser, tempfile.TemporaryDirectory() as scratch:
        browser.show(CONSOLE_WIDTH)
        browser.open(cluster.control + "/")
        lose_a_region(cluster)
        wait_until("the console's verdict is up to date", lambda: browser.text("#missing-age").startswith("As of"))
        browser.picture(folder / "console.png", height=browser.run(BOTTOM, "missing"))
        texts["console.png"] = browser.text("body")
        cluster.command("report", "--title", "Orders: the loss of us-east-1", "--out", f"{scratch}/report.html")
        browser.show(REPORT_WIDTH)
        browser.open(f"{scratch}/report.html")
        browser.picture(folder / "report.png", height=browser.run(BOTTOM, "writes"))
        texts["report.png"] = browser.text("body")
    return texts


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    take(Path(sys.argv[1]))
    print(take_drill(Path(sys.argv[1]))[0].stdout)
