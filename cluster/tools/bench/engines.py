"""Starts an engine, a worker without a cluster, for each JDK that a benchmark measures."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Sequence

from cluster.errors import Unavailable
from cluster.java.jdk.discover import list_standard_homes, newest_by_release
from cluster.java.jdk.find import Jdk, find
from cluster.tools.bench.driver import RunnerProcess
from cluster.tools.bench.temporary import temporary_directory
from cluster.wire.runtimes import feature_release


def find_other_homes() -> tuple[str, ...]:
    """Return the directory of an installed JDK for each feature release but that of the default JDK."""
    homes = newest_by_release(list_standard_homes())
    homes.pop(feature_release(find("").version), None)
    return tuple(str(home) for _, home in sorted(homes.items()))


@contextlib.contextmanager
def start_engines(homes: Sequence[str], slots: int) -> Iterator[list[tuple[Jdk, RunnerProcess]]]:
    """Yield each JDK with a started engine; an empty home stands for the default JDK.

    Raises:
        ClusterError: a JDK is not usable, or an engine does not start.
    """
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(temporary_directory())
        engines = []
        for number, home in enumerate(homes):
            runner = RunnerProcess(directory / f"engine-{number}", slots=slots, java={"home": home})
            stack.callback(runner.stop)
            if not runner.start.started:
                raise Unavailable(runner.start.text)
            engines.append((find(home), runner))
        yield engines
