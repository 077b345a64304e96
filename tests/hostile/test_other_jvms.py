"""No program learns anything about the other JVMs of its host."""

from __future__ import annotations

import re

from cluster.java.jdk.find import find
from tests.support.engine.java_driver import JavaDriver
from tests.support.programs.sandbox_probes import heard_of_locks, reached


def test_no_program_reaches_another_jvm(java: JavaDriver) -> None:
    """Waiting JVMs and the compiler run as the same user, and the program is told their ids on the host."""
    assert re.fullmatch(r"\[\]( false No such process){2,}", reached(java))


def test_no_program_hears_anothers_lock(java: JavaDriver) -> None:
    """Programs can only read the file, so they get only shared locks, which reveal no others (H-F10)."""
    modules = find("").home / "lib" / "modules"
    assert heard_of_locks(java, str(modules)) == "rfalseBad file descriptor|rtrue0|rw refused"
