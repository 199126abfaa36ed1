# SPDX-License-Identifier: Apache-2.0
"""Each Python that a test starts imports this. By default the AWS CLI spends a quarter of its time in the collector
of cycles, while it loads its models and when it ends."""

import atexit
import gc
import sys

gc.set_threshold(100000)
atexit.register(gc.freeze)
# botocore loads pyOpenSSL wherever that is installed, which is a fifth of its start. Without it, it uses Python's ssl.
sys.modules["urllib3.contrib.pyopenssl"] = None
