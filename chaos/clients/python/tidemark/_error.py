# SPDX-License-Identifier: Apache-2.0
"""The package's one kind of error, and its warning."""

import sys
import warnings
from typing import Any


class TidemarkError(Exception):
    """`status` is the HTTP status if the cluster refused a request. `answer` is its JSON, if there was one."""

    def __init__(self, message: str, *, status: int | None = None, answer: Any = None) -> None:
        super().__init__(message)
        self.status = status
        self.answer = answer


class TidemarkWarning(UserWarning):
    """Tells what limits a list of strays or the verdict of a search that has passed, or which options were ignored."""


def warn_without_raising(text: str) -> None:
    """Warns at the line that called the caller. Where warnings are errors, it only shows the warning, so that the
    caller still returns its result."""
    try:
        warnings.warn(text, TidemarkWarning, stacklevel=3)
    except TidemarkWarning as warning:
        frame = sys._getframe(2)
        warnings.showwarning(warning, TidemarkWarning, frame.f_code.co_filename, frame.f_lineno)
