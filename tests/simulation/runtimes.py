"""In some seeds workers have different JDKs and libraries, which come and go, and jobs need them (W15)."""

from __future__ import annotations

import msgspec

from cluster.wire.runtimes import Library, Offer
from tests.simulation.chance import Chance
from tests.simulation.schedule import RuntimeChange, Schedule

SHARE = 0.2

USUAL = 17
"""JDK that every host always has: it is the default one, and all programs that ask for none run on it."""

OTHERS = (21, 25)

LIBRARY = Library("library", ("org.library",), "digest")


def mix(chance: Chance, schedule: Schedule, *, share: float = SHARE) -> Schedule:
    """Give hosts different JDKs and libraries, and let some clients ask for them; draws are separate."""
    draw = chance.stream("runtimes")
    if not draw.flip(share):
        return schedule
    runtimes = tuple(
        RuntimeChange(at_ms, node, (USUAL, *draw.sample(OTHERS, draw.between(0, 2))), library=draw.flip(0.5))
        for node in (*schedule.peer_ids, *schedule.worker_ids)
        for at_ms in (0, draw.between(100, schedule.chaos_ms))[: draw.between(1, 2)]
    )
    requests = tuple(
        msgspec.structs.replace(
            request,
            java=draw.pick((0, 0, USUAL, *OTHERS)),
            library=draw.flip(0.3) and not request.cache_group,
        )
        for request in schedule.requests
    )
    return msgspec.structs.replace(schedule, runtimes=runtimes, requests=requests)


def build_offer(runtimes: RuntimeChange) -> Offer:
    """Return what the node of such a host tells."""
    return Offer(tuple(f"{release}.0.1" for release in runtimes.java), (LIBRARY,) if runtimes.library else ())


def can_run(runtimes: RuntimeChange, java: int, library: bool) -> bool:
    """Whether a program that needs this JDK (0: any) and perhaps the library can run on such a host."""
    return (not java or java in runtimes.java) and (runtimes.library or not library)
