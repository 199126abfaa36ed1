# SPDX-License-Identifier: Apache-2.0
"""Translates between HTTP and API Gateway's payloads: 1.0 as a REST API does, and 2.0 as an HTTP API does."""

from __future__ import annotations

import base64
import hashlib
import json
import re
import secrets
import time
import uuid
from decimal import Decimal
from typing import Any, Iterable, NamedTuple
from urllib.parse import parse_qsl, unquote

ACCOUNT = "000000000000"
METHODS = "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"
ROUTE = re.compile(rf"(\$default|(ANY|{'|'.join(METHODS)}) (/|(?=/)(?:/[^/{{}}\s]+|/{{[\w-]+}})*(?:/{{[\w-]+\+}})?))"
                   r"=([^=]+\.[^=./\s]+)")
TEXT_TYPE = re.compile(r"text/|application/([\w.-]+\+)?(json|xml|javascript)", re.I)
TRACE_ROOT = re.compile(r"(?:^|;) *Root=(1-[0-9a-fA-F]{8}-[0-9a-fA-F]{24}) *(?:;|$)")
TRACE_SAMPLED = re.compile(r"(?:^|;) *Sampled=1 *(?:;|$)")
SOURCE_IP = "127.0.0.1"
ANONYMOUS = dict.fromkeys(("accessKey", "accountId", "caller", "cognitoAuthenticationProvider",
                           "cognitoAuthenticationType", "cognitoIdentityId", "cognitoIdentityPoolId", "principalOrgId",
                           "user", "userArn"))
RESULT_MEMBERS = {"statusCode", "headers", "multiValueHeaders", "body", "isBase64Encoded"}
FRAMING_HEADERS = "connection", "content-length", "transfer-encoding"
ERRORS = {
    "no route": {"1.0": (403, "Missing Authentication Token"), "2.0": (404, "Not Found")},
    "too large": {"1.0": (413, "Request Too Long"), "2.0": (413, "Request Entity Too Large")},
    "failed": {"1.0": (502, "Internal server error"), "2.0": (500, "Internal Server Error")},
}


class Request(NamedTuple):
    method: str
    path: str
    query: str
    headers: list[tuple[str, str]]
    body: bytes


class Response(NamedTuple):
    status: int
    headers: list[tuple[str, str]]
    body: bytes


class Trace(NamedTuple):
    root: str
    is_sampled: bool


class Route:
    def __init__(self, text: str) -> None:
        parts = ROUTE.fullmatch(text)
        if not parts:
            raise ValueError(f"{json.dumps(text)} is no route: expected one such as 'POST /orders/{{id}}=app.create'.")
        self.key, self.method, self.path, self.handler = parts[1], parts[2] or "ANY", parts[3], parts[4]
        segments = self.path.split("/") if self.path else []
        kinds = [segment.endswith("}") + segment.endswith("+}") for segment in segments]  # text, {one}, {many+}
        self.rank = not self.path, 2 in kinds, kinds, self.method == "ANY"  # the lowest matching route wins
        self._names = [segment.strip("{+}") for segment, kind in zip(segments, kinds) if kind]
        self._pattern = "/".join((re.escape(text), "([^/]+)", "(.+)")[kind] for text, kind in zip(segments, kinds))

    def match(self, request: Request) -> dict[str, str] | None:
        """Returns the path's parameters, if the request is for this route."""
        found = self.method in ("ANY", request.method) and re.fullmatch(self._pattern or ".*", request.path)
        return dict(zip(self._names, found.groups())) if found else None


def _grouped(pairs: Iterable[tuple[str, str]]) -> dict[str, list[str]]:
    groups: dict[str, list[str]] = {}
    for name, value in pairs:
        groups.setdefault(name, []).append(value)
    return groups


def forward(request: Request) -> tuple[Request, Trace]:
    """Adds API Gateway's headers to a request. The request keeps its user's trace, or begins a new one."""
    sent = _grouped((name.lower(), value) for name, value in request.headers)
    header = sent.get("x-amzn-trace-id", [""])[-1]
    if found := TRACE_ROOT.search(header):
        root = found[1]
    else:
        root = f"1-{int(time.time()):08x}-{secrets.token_hex(12)}"
        header = f"Root={root}"
    chain = [address for value in sent.get("x-forwarded-for", []) for address in value.split(", ")]
    if chain[-1:] != [SOURCE_IP]:  # else the load balancer has added it
        chain.append(SOURCE_IP)
    added = {"X-Amzn-Trace-Id": header, "X-Forwarded-For": ", ".join(chain),
             "X-Forwarded-Port": "443", "X-Forwarded-Proto": "https"}
    kept = [(name, value) for name, value in request.headers if name.title() not in added]
    return request._replace(headers=[*kept, *added.items()]), Trace(root, bool(TRACE_SAMPLED.search(header)))


def event_of(payload: str, route: Route, request: Request) -> dict[str, Any]:
    parameters, query = route.match(request) or {}, _grouped(parse_qsl(request.query, keep_blank_values=True))
    lower = _grouped((name.lower(), value) for name, value in request.headers)
    cookies = [cookie for line in lower.pop("cookie", []) for cookie in re.split("; *", line)]
    headers = {name: ",".join(values) for name, values in lower.items()}
    text = request.body.decode(errors="replace")
    is_text = text.encode() == request.body and (payload == "1.0" or TEXT_TYPE.match(headers.get("content-type", "")))
    body = text if is_text else base64.b64encode(request.body).decode()
    shared = {"version": payload, "isBase64Encoded": bool(body and not is_text)}
    host = headers.get("host", "")
    context = {"accountId": ACCOUNT, "apiId": "tidemark", "domainName": host, "domainPrefix": host.partition(".")[0],
               "stage": "$default", "requestId": str(uuid.uuid4())}
    caller = {"sourceIp": SOURCE_IP, "userAgent": headers.get("user-agent", "")}
    line = {"path": request.path, "protocol": "HTTP/1.1"}
    now, now_ms = time.strftime("%d/%b/%Y:%H:%M:%S +0000", time.gmtime()), int(time.time() * 1000)
    if payload == "1.0":
        resource = route.path or route.key
        return {**shared, "resource": resource, "path": request.path, "httpMethod": request.method,
                "headers": dict(request.headers), "multiValueHeaders": _grouped(request.headers),
                "queryStringParameters": {name: values[-1] for name, values in query.items()} or None,
                "multiValueQueryStringParameters": query or None, "pathParameters": parameters or None,
                "stageVariables": None, "body": body or None,
                "requestContext": {**context, **line, "httpMethod": request.method, "resourcePath": resource,
                                   "resourceId": hashlib.sha256(resource.encode()).hexdigest()[:6],
                                   "extendedRequestId": base64.b64encode(secrets.token_bytes(11)).decode(),
                                   "identity": {**ANONYMOUS, **caller}, "requestTime": now,
                                   "requestTimeEpoch": now_ms}}
    optional = {"cookies": cookies, "body": body,
                "queryStringParameters": {name: ",".join(values) for name, values in query.items()},
                "pathParameters": {name: unquote(value) for name, value in parameters.items()}}
    return {**shared, "routeKey": route.key, "rawPath": request.path, "rawQueryString": request.query,
            "headers": headers, **{name: value for name, value in optional.items() if value},
            "requestContext": {**context, "routeKey": route.key, "time": now, "timeEpoch": now_ms,
                               "http": {"method": request.method, **line, **caller}}}


def _text_of(value: Any) -> str:
    return str(value) if isinstance(value, (str, Decimal)) else json.dumps(value, default=float)


def response_of(payload: str, text: str) -> Response:
    """Makes the response from the text of a handler's result. Raises if API Gateway would refuse that."""
    try:
        result = json.loads(text, parse_float=Decimal)
    except ValueError as error:
        raise ValueError(f"The result is not JSON: {error}") from None
    if not isinstance(result, dict) or "statusCode" not in result:
        if payload == "1.0":
            raise ValueError("The result has no statusCode.")
        result = {"statusCode": 200, "body": result if isinstance(result, str) else text}
    if payload == "1.0" and result.keys() - RESULT_MEMBERS:
        raise ValueError("The result has a member that payload 1.0 does not know.")
    body = "" if result.get("body") is None else result["body"]
    status = re.fullmatch(r"([2-5][0-9][0-9])(\.0+)?", str(result["statusCode"]))
    if not status or not isinstance(body, str):
        raise ValueError("The result needs a statusCode from 200 to 599, and a string as its body.")
    lists = result.get("multiValueHeaders") or {} if payload == "1.0" else {"set-cookie": result.get("cookies") or []}
    pairs = [(name, value) for name, values in lists.items() for value in values]
    pairs += [pair for pair in (result.get("headers") or {}).items() if pair not in pairs]
    headers = [(name.lower(), _text_of(value)) for name, value in pairs if name.lower() not in FRAMING_HEADERS]
    if not all(re.fullmatch(r"[\w!#$%&'*+.^`|~-]+\n[\t -~\x80-\xff]*", "\n".join(pair), re.A) for pair in headers):
        raise ValueError("The result has a header that HTTP does not allow.")
    if "content-type" not in dict(headers):
        headers.append(("content-type", "application/json"))
    content = base64.b64decode(body) if result.get("isBase64Encoded") else body.encode()
    return Response(int(status[1]), headers, content)


def error_response(payload: str, error: str) -> Response:
    status, message = ERRORS[error][payload]
    return Response(status, [("content-type", "application/json")], json.dumps({"message": message}).encode())
