"""Settings of interactive programs."""

from __future__ import annotations

from typing import Annotated

from msgspec import Meta

from cluster.config.section import Seconds, Section
from cluster.limits import SLOTS_MAX


class DialogueSettings(Section, frozen=True):
    """Limits of interactive programs, which hold no slot while they wait for input (protocol D6, D7)."""

    gateway_max: Annotated[int, Meta(ge=0, le=1_000_000)] = 0
    """Number of interactive programs at one gateway. Further programs get 503. 0 selects the limit
    automatically: the automatic `tenant_max` of a single tenant plus 750, so at least 1,000."""
    tenant_max: Annotated[int, Meta(ge=0, le=1_000_000)] = 0
    """Number of interactive programs of one tenant at one gateway. 0 selects the limit automatically: the
    workers' capacity minus the programs of other tenants, but at least 250. A worker's capacity is 25
    programs for each slot, up to 80 % of `waiting_max` in the gateway's settings."""
    waiting_max: Annotated[int, Meta(ge=1, le=SLOTS_MAX)] = 250
    """Number of programs that may wait for input on one worker. The worker allows fewer if they would take
    more than half of its spare file descriptors or threads."""
    waiting_bytes: Annotated[int, Meta(ge=0)] = 0
    """Measured memory of all programs that wait for input on one worker, including their files. 0: a third of
    the host's memory."""
    idle_s: Seconds = 300.0
    """How long a program may wait for input, or for an event in its live windows. The program then ends as
    `time_limit`, with the detail `idle`."""
    total_s: Seconds = 1800.0
    """Longest duration of an interactive program, including its waits. The program then ends as `expired`."""
