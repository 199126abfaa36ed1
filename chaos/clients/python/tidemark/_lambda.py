# SPDX-License-Identifier: Apache-2.0
"""One call of a Lambda handler, as the Python runtime makes it."""

import copy
import inspect
import sys
import time
import uuid
from types import SimpleNamespace
from typing import Any, Callable, Mapping

from ._stream import Record

FUNCTION_NAME = "tidemark-handler"

Handler = Callable[[Any, Any], Any]


def function_variables() -> dict[str, str]:
    """Returns the variables that describe a new process of the function. Its contexts repeat them."""
    day = time.strftime("%Y/%m/%d", time.gmtime())
    return {"AWS_LAMBDA_FUNCTION_NAME": FUNCTION_NAME, "AWS_LAMBDA_FUNCTION_VERSION": "$LATEST",
            "AWS_LAMBDA_FUNCTION_MEMORY_SIZE": "128", "AWS_LAMBDA_LOG_GROUP_NAME": f"/aws/lambda/{FUNCTION_NAME}",
            "AWS_LAMBDA_LOG_STREAM_NAME": f"{day}/[$LATEST]{uuid.uuid4().hex}"}


class LambdaContext:
    """The second argument of a handler. `arn` is any ARN of the function's Region and account."""

    def __init__(self, arn: str, timeout: float, variables: Mapping[str, str]) -> None:
        _, partition, _, region, account, _ = arn.split(":", 5)
        self._deadline = time.monotonic() + timeout
        self.function_name = variables.get("AWS_LAMBDA_FUNCTION_NAME")
        self.function_version = variables.get("AWS_LAMBDA_FUNCTION_VERSION")
        self.invoked_function_arn = f"arn:{partition}:lambda:{region}:{account}:function:{FUNCTION_NAME}"
        self.memory_limit_in_mb = variables.get("AWS_LAMBDA_FUNCTION_MEMORY_SIZE")
        self.aws_request_id = str(uuid.uuid4())
        self.log_group_name = variables.get("AWS_LAMBDA_LOG_GROUP_NAME")
        self.log_stream_name = variables.get("AWS_LAMBDA_LOG_STREAM_NAME")
        self.identity = SimpleNamespace(cognito_identity_id=None, cognito_identity_pool_id=None)
        self.client_context = None
        self.tenant_id = None

    def get_remaining_time_in_millis(self) -> int:
        return max(0, int((self._deadline - time.monotonic()) * 1000))

    def log(self, msg: object) -> None:
        sys.stdout.write(str(msg))

    def w3c(self) -> dict[str, str]:
        """Returns no trace fields, because they come from a client context."""
        return {}


def invoke(handler: Handler, records: list[Record], timeout: float) -> Any:
    """The handler gets a copy of the records. It cannot be interrupted, so a late result counts as a timeout."""
    event = {"Records": copy.deepcopy(records)}
    context = LambdaContext(records[0]["eventSourceARN"], timeout, function_variables())
    result = handler(event, context)
    if inspect.iscoroutine(result):
        result.close()
        raise TypeError("Lambda does not await the coroutine of an async handler.")
    if context.get_remaining_time_in_millis() == 0:
        raise TimeoutError(f"The handler timed out after {timeout:g} s.")
    return result
