"""Sends the requests of all blocking clients and commands, which differ only in their policies."""

from __future__ import annotations

import time
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, TypeVar

from msgspec.structs import replace

from cluster.api.interactive import CONNECT
from cluster.api.receipts import RECEIPT
from cluster.api.steps import StepLoop
from cluster.client.calls import PATIENCE_S, Call, Steps, steps_with_jars
from cluster.client.encoding import decode_response
from cluster.client.errors import Refused
from cluster.client.retry import Attempts, Gateways, Retry
from cluster.errors import ClusterError, Unavailable

if TYPE_CHECKING:
    from cluster.client.transport import Cancellation

T = TypeVar("T")


class Sender(NamedTuple):
    """Where requests go, and which failures are retried. The fields are as for `Client`."""

    gateways: Gateways
    retry: Retry
    patience_s: float = PATIENCE_S
    ca_file: str | Path = ""
    sleep: Callable[[float], None] = time.sleep
    retryable: type[Refused] = Refused
    cancellation: Cancellation | None = None

    def send(self, operation: Call[T] | Steps[T]) -> T:
        """Send the requests of an operation, and return its result. A handshake returns a `Dialogue`."""
        for call in (loop := StepLoop(steps_with_jars(operation))):
            with loop.catch_error():
                loop.result = self._send_one(call)
        return loop.value

    def _send_one(self, call: Call[Any]) -> Any:
        from cluster.client.transport import open_stream, read_response  # `import javacluster` needs no TLS

        attempts = Attempts(self.gateways, self.retry, call.search, self.retryable)
        while self.cancellation is None or not self.cancellation.cancelled:
            try:
                if call.path == CONNECT:
                    from cluster.client.dialogue import open_dialogue  # other calls don't need wsproto

                    return open_dialogue(attempts.url, call, self.patience_s, self.ca_file)
                with open_stream(
                    attempts.url, call, self.patience_s, self.cancellation, self.ca_file
                ) as stream:
                    if receipt := stream.getheader(RECEIPT):
                        call = replace(call, headers={**call.headers, RECEIPT: receipt})
                    return decode_response(read_response(stream), call.response_type, call.path)
            except ClusterError as error:
                if (keyless := call.without_store(error)) is not None:
                    call = keyless
                elif delay_s := attempts.fail(error):
                    self.sleep(delay_s)
        raise Unavailable("the request was cancelled")
