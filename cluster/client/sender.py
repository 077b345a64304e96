"""Sends the requests of all blocking clients and commands, which differ only in their policies."""

from __future__ import annotations

import time
from collections.abc import Callable, Generator
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, TypeVar, cast

from cluster.api.interactive import CONNECT
from cluster.api.steps import StepLoop
from cluster.client.calls import PATIENCE_S, Call
from cluster.client.errors import Refused
from cluster.client.jar_uploads import steps_with_jars
from cluster.client.retry import Attempts, Gateways, Retry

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

    def send(self, call: Call[T]) -> T:
        """Send a request, and the jars that the gateway lacks for it. A handshake returns a `Dialogue`."""
        return self.perform(steps_with_jars(call))

    def perform(self, steps: Generator[Call[Any], Any, T]) -> T:
        """Send each request that the steps yield, and return their result."""
        for step in (loop := StepLoop(steps)):
            with loop.catch_error():
                loop.result = self._send_one(step)
        return loop.value

    def _send_one(self, call: Call[T]) -> T:
        from cluster.client.transport import send  # `import javacluster` need not load TLS

        attempts = Attempts(self.gateways, self.retry, call.search, self.retryable)
        if call.path == CONNECT:
            from cluster.client.dialogue import open_dialogue  # other calls don't need wsproto

            return cast(T, open_dialogue(call, attempts, self.patience_s, self.sleep, self.ca_file))
        return send(call, attempts, self.patience_s, self.sleep, self.cancellation, self.ca_file)
