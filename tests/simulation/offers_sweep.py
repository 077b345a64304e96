"""Seeds in which every host has JDKs and libraries of its own, and hardly anything else goes wrong (W15).

When all is quiet, one worker alone has a JDK that many ask for, and nobody else may wait for them.
"""

from __future__ import annotations

import msgspec

from tests.simulation import generate as general
from tests.simulation import runtimes
from tests.simulation.chance import Chance
from tests.simulation.schedule import Schedule
from tests.simulation.simulation import Simulation


def generate(seed: int) -> Schedule:
    """Make a schedule without faults in which workers have different offers."""
    whole = general.generate(seed)
    calm = msgspec.structs.replace(whole, faults=(), broken=(), old_nodes=(), runtimes=())
    return runtimes.mix(Chance(seed), calm, share=1.0)


def run_seed(seed: int) -> str:
    """Run one seed; return its violation, or an empty string."""
    return Simulation(generate(seed), validate_every=16).run().violation
