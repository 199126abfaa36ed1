# SPDX-License-Identifier: Apache-2.0
"""Each Python that a test starts imports this. By default the AWS CLI spends a quarter of its time in the collector
of cycles, while it loads its models and when it ends."""

import atexit
import gc

gc.set_threshold(100000)
atexit.register(gc.freeze)
