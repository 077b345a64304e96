"""A zero needs evidence that its test can pass here: a missing library fails right code as well."""

from __future__ import annotations

from collections.abc import Iterator

import attrs

from cluster.formatting import abbreviate
from cluster.source.java_text import find_words
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.points.grades import RESOLVE_DEPENDENCY, Grade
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


class Evidence:
    """The tests that some program has passed while a dependency is unresolved.

    A grade with another failed test is held back, because a later submission may still pass that test.
    """

    def __init__(self, unresolved: str) -> None:
        """`unresolved` says why a dependency is missing. If it is empty, no grade needs evidence."""
        self._unresolved = unresolved
        self._passed: set[str] = set()
        self._held: list[Grade] = []

    def record(self, grade: Grade) -> None:
        """Count the tests that a program has passed."""
        self._passed.update(test.key for test in grade.tests if test.passed)

    def admit(self, grade: Grade) -> Grade | None:
        """Return a grade that needs no further evidence, or hold it until `release`."""
        self.record(grade)
        if self._list_unproven(grade):
            self._held.append(grade)
            return None
        return grade

    def release(self) -> Iterator[Grade]:
        """Yield the held grades once all programs have run, without points if evidence is still missing."""
        while self._held:
            grade = self._held.pop(0)
            if unproven := self._list_unproven(grade):
                trouble = (
                    f"no solution and no submission passes {abbreviate(unproven)}, and an unresolved "
                    f"dependency may be the cause: {RESOLVE_DEPENDENCY}"
                )
                grade = attrs.evolve(
                    grade, points=None, tests=(), parts=(), trouble=trouble, lacks_library=True
                )
            yield grade

    def _list_unproven(self, grade: Grade) -> list[str]:
        """Return the tests that cost a student points, and that no program has passed yet."""
        if not self._unresolved or grade.submission.is_reference:
            return []
        if grade.points is None or grade.points == grade.points_max:
            return []
        return [test.key for test in grade.tests if test.is_failure and test.key not in self._passed]
