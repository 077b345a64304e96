"""The keys of a gateway's timers. `ClientRequests._on_timer` names the handler of each."""

from __future__ import annotations

import msgspec


class GatewayTimerKey(msgspec.Struct, frozen=True):
    """The base of all keys. Keys of different classes are never equal."""


class RequestDeadline(GatewayTimerKey, frozen=True):
    """A request's client stops waiting."""

    request: int


class SendTimeout(GatewayTimerKey, frozen=True):
    """A job has waited too long to be sent to a leader."""

    job: str


class OfferExpiry(GatewayTimerKey, frozen=True):
    """No leader has reported an offer for so long that the inventory drops it."""
