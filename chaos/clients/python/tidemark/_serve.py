# SPDX-License-Identifier: Apache-2.0
"""The command `tidemark-lambda`: the program `tidemark` serves the handlers, and runs them on this Python."""

import sys

from .__main__ import main as run_tidemark


def main() -> int:
    sys.argv[1:1] = "lambda", "--python", sys.executable
    return run_tidemark()


if __name__ == "__main__":
    sys.exit(main())
