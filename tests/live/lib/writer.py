# SPDX-License-Identifier: Apache-2.0
"""A small program for drills that writes to the table `payments`, and fails over by itself."""

import os

from lib.cluster import EUROPE, ROOT, TIDEMARK, USA

# It starts much faster than boto3. Its words say how it ends: `crash` and `quit` at the first error, `once` at once.
# It reports operations only with `report`.
WRITER = f"""
import itertools, json, os, sys, time
os.environ["TIDEMARK_BUILD"] = "{os.path.dirname(TIDEMARK)}"
sys.path.insert(0, "{ROOT}/tests/live")
from lib.cluster import ApiError, Client, Unknown
port = int(os.environ["TIDEMARK_ENDPOINT"].rpartition(":")[2])
def put(region, key):
    try:
        Client(region, port, timeout=1).put("payments", id=key)
    except (ApiError, Unknown, OSError):
        if "crash" in sys.argv or "quit" in sys.argv:
            sys.exit("out of luck" if "crash" in sys.argv else 0)
        return False
    print(key, flush=True)
    return True
def report(**line):
    if "report" in sys.argv:
        with open(os.environ["TIDEMARK_OPERATIONS"], "a") as file:
            file.write(json.dumps(line) + "\\n")
if "list" in sys.argv:
    sys.exit(print(*(item["id"]["S"] for item in Client("{USA}", port).call("Scan", TableName="payments")["Items"])))
regions = ["{EUROPE}"] if "away" in sys.argv else ["{USA}"] if "stay" in sys.argv else ["{USA}", "{EUROPE}"]
for number in itertools.count():
    report(id=number, start=time.time())
    while not any(put(region, f"k{{number}}") for region in regions):
        time.sleep(0.02)
    report(id=number, end=time.time(), ok=True)
    if "once" in sys.argv:
        break
    time.sleep(0.02)
"""
