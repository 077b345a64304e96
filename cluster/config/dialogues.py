"""Settings of interactive programs."""

from __future__ import annotations

from typing import Annotated

from msgspec import Meta

from cluster.config.section import Seconds, Section
from cluster.limits import SLOTS_MAX


class DialogueSettings(Section, frozen=True):
    """Limits of interactive programs, which hold no slot while they wait for input (protocol D6, D7)."""

    gateway_max: Annotated[int, Meta(ge=0, le=1_000_000)] = 0
    """Interactive programs of one gateway; further ones are refused as OVERLOADED. 0 follows the workers."""
    tenant_max: Annotated[int, Meta(ge=0, le=1_000_000)] = 0
    """The same for one tenant at one gateway."""
    waiting_max: Annotated[int, Meta(ge=1, le=SLOTS_MAX)] = 250
    """Programs that wait without a slot on one worker; fewer if it lacks file descriptors or threads."""
    waiting_bytes: Annotated[int, Meta(ge=0)] = 0
    """Measured memory of these programs together; 0 means a third of the worker's memory."""
    idle_s: Seconds = 300.0
    """A program that gets no input or window event for this long ends as `time_limit`."""
    total_s: Seconds = 1800.0
    """An interactive program ends as `expired` after this time, waiting included."""
