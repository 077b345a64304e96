"""Some seeds mix this release with the last one, and have jobs that only this release can run (V2-V4).

An old node is a core of today whose channels drop what the last release does not know. `Options.assertions`
stands for a field that is new in this release.
"""

from __future__ import annotations

from contextlib import AbstractContextManager
from unittest.mock import patch

import msgspec

from cluster.core.jobs.gateway import requests
from cluster.version import LEVEL
from cluster.wire.features import level_need, list_needs
from cluster.wire.jobs import Features, Program
from cluster.wire.messages import Assign, Frame, Hello, Submit, Welcome
from tests.simulation.chance import Chance
from tests.simulation.schedule import Schedule
from tests.support.core.work import LAST_FEATURES

SHARE = 0.15


def mix(chance: Chance, schedule: Schedule) -> Schedule:
    """Make some nodes older, and some clients ask for what those don't know; random draws are separate."""
    draw = chance.stream("releases")
    if not draw.flip(SHARE):
        return schedule
    nodes = (*schedule.peer_ids, *schedule.worker_ids)
    old = draw.sample(nodes, draw.between(1, len(nodes) - 1))
    marked = tuple(
        msgspec.structs.replace(request, needs_new_release=draw.flip(0.4)) for request in schedule.requests
    )
    return msgspec.structs.replace(schedule, old_nodes=old, requests=marked)


def require_level_for_new_field() -> AbstractContextManager[object]:
    """Let gateways treat the stand-in as V3 demands of a new field."""
    return patch.object(requests, "list_needs", _list_needs)


def _list_needs(program: Program, *, interactive: bool) -> Features:
    needs = list_needs(program, interactive=interactive)
    return (level_need(LEVEL), *needs) if program.options.assertions else needs


def strip_new_fields(frame: Frame) -> Frame:
    """Return a frame as the last release would send or decode it."""
    if isinstance(frame, Hello | Welcome):
        return msgspec.structs.replace(frame, features=LAST_FEATURES)
    if isinstance(frame, Submit | Assign):
        options = msgspec.structs.replace(frame.job.program.options, assertions=False)
        program = msgspec.structs.replace(frame.job.program, options=options)
        return msgspec.structs.replace(frame, job=msgspec.structs.replace(frame.job, program=program))
    return frame
