"""Finds code that needs a JDBC driver."""

from __future__ import annotations

from cluster.source.java_text import find_words
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.points.source_roles import find_reachable, find_test_words


def list_missing_driver_users(assignment: Assignment) -> list[str]:
    """Return the sources that tests reach, and that ask for a JDBC driver although no jar has one.

    Code needs no import to use a driver, so the compiler does not report that it is missing.
    """
    if any(b"Driver.class" in jar for jar in assignment.jars.values()):
        return []
    others = [source for source in assignment.sources if source.role is not Role.TEST]
    reached = others if assignment.cases else find_reachable(others, find_test_words(assignment))
    sources = (*assignment.select(Role.TEST), *reached)
    return [source.path for source in sources if "DriverManager" in find_words(source.text)]
