# SPDX-License-Identifier: Apache-2.0
"""One JSON request under a timeout. Unlike urllib, http.client follows no proxy variable."""

import http.client
import json
from contextlib import closing
from typing import Any, Mapping

from ._error import TidemarkError


def url_of(address: str) -> str:
    host = address.removeprefix("http://").removesuffix("/")
    if "/" in host or host.split() != [host]:
        raise TidemarkError(f"'{address}' is no address: expected HOST:PORT or http://HOST:PORT.")
    return f"http://{host}"


def given(**members: Any) -> dict[str, Any]:
    return {name: value for name, value in members.items() if value is not None}


def send(origin: str, method: str, path: str, *, timeout: float, what: str | None = None, body: Any = None,
         headers: Mapping[str, str] | None = None) -> Any:
    """Raises TidemarkError unless the status is 2xx. The error has no status if no answer came."""
    what = what or f"{method} {path}"
    try:
        with closing(http.client.HTTPConnection(origin.removeprefix("http://"), timeout=timeout)) as connection:
            connection.request(method, path, None if body is None else json.dumps(body).encode(),
                               headers or {"content-type": "application/json"})
            response = connection.getresponse()
            status, text = response.status, response.read().decode(errors="replace")
    except (OSError, http.client.HTTPException) as error:
        raise TidemarkError(f"{what}: no answer from {origin} ({error})") from error
    try:
        answer = json.loads(text) if text else None
    except ValueError:
        raise TidemarkError(f"{what}: the answer is not JSON (status {status}): {text[:200]}", status=status) from None
    if 200 <= status < 300:
        return answer
    raise TidemarkError(f"{what}: {_reason(answer) or text} (status {status})", status=status, answer=answer)


def api_error_of(answer: Any) -> str:
    """The name of DynamoDB's error in an answer, or ''."""
    return str(answer.get("__type", "")).rpartition("#")[2] if isinstance(answer, dict) else ""


def _reason(answer: Any) -> str | None:
    if api_error_of(answer):
        return f"{api_error_of(answer)}: {answer.get('message', answer.get('Message'))}"
    return answer.get("error") if isinstance(answer, dict) else None
