# SPDX-License-Identifier: Apache-2.0
"""What Lambda's event source mapping does for a stream: batches, checkpoints and retries. It runs only when the test
calls deliver(). The rules are those of "Configuring partial batch response with DynamoDB and Lambda" in AWS's guide."""

import json
from dataclasses import dataclass, field
from typing import Any

from ._error import TidemarkError
from ._lambda import Handler, invoke
from ._stream import Record, Shard, Stream, sequence_number

BATCH_SIZE_MAX = 10_000
RETRIES_MAX = 10_000
EVENT_BYTES_MAX = 6 * 1024 * 1024
RETRIES_IN_ONE_CALL = 2  # without maximum_retry_attempts, where Lambda would retry until the record expires


@dataclass
class Delivery:
    records: list[Record] = field(default_factory=list)
    """The records that the handler has processed."""
    discarded: list[Record] = field(default_factory=list)
    """The records that were given up after `maximum_retry_attempts`."""
    invocations: int = 0
    """The calls of the handler, with retries."""


def _require_range(name: str, value: int, least: int, most: int) -> None:
    if not isinstance(value, int) or not least <= value <= most:
        raise TidemarkError(f"{name} is {value}: expected a whole number from {least} to {most}.")


def _fitting(records: list[Record]) -> list[Record]:
    """The first records that fit into an event."""
    size = len('{"Records":[]}')
    for place, record in enumerate(records):
        size += len(json.dumps(record, separators=(",", ":"), ensure_ascii=False).encode()) + 1
        if size > EVENT_BYTES_MAX:
            return records[:max(place, 1)]
    return records


def _count_succeeded(batch: list[Record], failures: Any) -> int:
    """The number of records before the first one of `failures`, the handler's batchItemFailures.

    A list that is malformed, or names a record that is not in the batch, fails the whole batch.
    """
    if failures is None:
        return len(batch)
    places = {sequence_number(record): place for place, record in enumerate(batch)}
    try:
        first = min((places[failure["itemIdentifier"]] for failure in failures), default=len(batch))
    except (KeyError, TypeError):
        return 0
    return first if isinstance(failures, (list, tuple)) else 0


class Trigger:
    """Comes from `Cluster.trigger`."""

    def __init__(self, stream: Stream, handler: Handler, starting_position: str, batch_size: int,
                 maximum_retry_attempts: int, report_batch_item_failures: bool, timeout: float) -> None:
        if not callable(handler):
            raise TidemarkError("The handler is not a function.")
        if starting_position not in ("TRIM_HORIZON", "LATEST"):
            raise TidemarkError(f"starting_position is '{starting_position}': expected TRIM_HORIZON or LATEST.")
        _require_range("batch_size", batch_size, 1, BATCH_SIZE_MAX)
        _require_range("maximum_retry_attempts", maximum_retry_attempts, -1, RETRIES_MAX)
        self._stream, self._handler, self._batch_size, self._timeout = stream, handler, batch_size, timeout
        self._reports_failures = report_batch_item_failures
        self._discards = maximum_retry_attempts >= 0
        self._retries = maximum_retry_attempts if self._discards else RETRIES_IN_ONE_CALL
        self._latest = starting_position == "LATEST"
        self._position = stream.end() if self._latest else stream.beginning()

    def deliver(self) -> Delivery:
        """Calls the handler with the records that the stream has now and that were not delivered before.

        Without `maximum_retry_attempts` it raises when a record has failed three times, and the next call tries it
        again. Such a record blocks its shard and the shard's children. Other shards go on.
        """
        self._follow()
        delivery = Delivery()
        blocked: dict[str, TidemarkError] = {}
        for shard in self._stream.read(self._position):
            if error := blocked.get(shard.parent) or self._deliver_shard(shard, delivery):
                blocked[shard.id] = error
        if blocked:
            raise next(iter(blocked.values()))
        return delivery

    def _follow(self) -> None:
        """A reset, a lost disk or a new table makes the position void."""
        now = self._stream.beginning()
        for kept in (self._position, self._stream.baseline if self._latest else None):
            if kept and (kept.resets, kept.arn) == (now.resets, now.arn):
                now.after.update(kept.after)
                break
        self._position = now

    def _deliver_shard(self, shard: Shard, delivery: Delivery) -> TidemarkError | None:
        start = 0
        while start < len(shard.records):
            batch = _fitting(shard.records[start:start + self._batch_size])
            start += len(batch)
            if error := self._deliver_batch(shard, batch, delivery):
                return error
        return None

    def _deliver_batch(self, shard: Shard, batch: list[Record], delivery: Delivery) -> TidemarkError | None:
        failures = 0
        while failures <= self._retries:
            delivery.invocations += 1
            succeeded, cause = self._attempt(batch)
            self._pass(shard, batch[:succeeded], delivery.records)
            batch = batch[succeeded:]
            if not batch:
                return None
            failures = 1 if succeeded and not self._discards else failures + 1
        if self._discards:
            self._pass(shard, batch, delivery.discarded)
            return None
        key = json.dumps(batch[0]["dynamodb"]["Keys"])
        reason = repr(cause) if cause else "it returned batchItemFailures"
        error = TidemarkError(f"The handler failed {failures} times at the record of {key}: {reason}")
        error.__cause__ = cause
        return error

    def _pass(self, shard: Shard, records: list[Record], into: list[Record]) -> None:
        if records:
            into.extend(records)
            self._position.after[shard.id] = sequence_number(records[-1])

    def _attempt(self, batch: list[Record]) -> tuple[int, Exception | None]:
        """How many records have succeeded, and the handler's exception."""
        try:
            result = invoke(self._handler, batch, self._timeout)
        except Exception as error:
            return 0, error
        reported = self._reports_failures and isinstance(result, dict)
        return _count_succeeded(batch, result.get("batchItemFailures") if reported else None), None
