"""Completes a submission with the starter files that it lacks.

Students often hand in only the files that they have changed, such as `Cart.java` without `Item.java`. The
teacher's `Item` then stands in, as it would if the teacher copied the submission into the project. A class
that the solution changes, or after which a test is named, has no stand-in.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from cluster.source.declarations import find_identifiers, has_entry_point
from cluster.teaching.scoring.model.assignment import Assignment, Role, SourceFile
from cluster.teaching.scoring.model.file_reasons import STAND_INS, FileReason
from cluster.teaching.scoring.points.baseline import EMPTY
from cluster.teaching.scoring.points.helper_classes import list_launched
from cluster.teaching.scoring.points.java_names import collect_types, collect_words
from cluster.teaching.scoring.points.source_roles import find_reachable, find_test_words
from cluster.teaching.scoring.points.trusted_classes import may_have_answers, reaches_tests


class StandIns:
    """The starter files of an assignment that may stand in.

    Args:
        starter_shares: `Rubric.starter_shares`. If the starter code passes most tests, and no solution shows
            what is left to do, the starter code may be the solution. It must then earn no student's points.
    """

    def __init__(self, assignment: Assignment, starter_shares: Sequence[float | None]) -> None:
        may_be_solved = 2 * sum(share or 0 for share in starter_shares) > len(starter_shares)
        reasons = STAND_INS - {FileReason.STARTER_CODE} if may_be_solved else STAND_INS
        self._sources = [each for each in assignment.select(Role.STUDENT) if each.reason in reasons]
        if not self._sources:
            return
        self._supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
        self._launched = list_launched(assignment)
        self._test_words = find_test_words(assignment) | self._launched
        self._unsafe = {each for each in self._sources if _is_unsafe(each, assignment)}

    def select(self, own: Mapping[str, str]) -> list[SourceFile]:
        """Return the files that the tests or a submission's sources need, and that the submission lacks."""
        if not self._sources or own == EMPTY.sources:
            return []
        declared = collect_types(own.values())
        lacking = [each for each in self._sources if each.types.isdisjoint(declared) and each.name not in own]
        if not lacking:
            return []
        usable = [*lacking, *self._supplied]
        words = collect_words(own.values())
        refused = self._unsafe.intersection(find_reachable(usable, words))
        if "" in self._launched:
            has_main = any(map(has_entry_point, own.values()))
            mains = (each for each in lacking if has_entry_point(each.text))
            drivers = (each for each in mains if not has_main or declared & find_identifiers(each.text))
            words = words.union(*(each.types for each in drivers))
        needed = set(find_reachable(usable, words | self._test_words)) - refused
        return [each for each in lacking if each in needed]


def _is_unsafe(source: SourceFile, assignment: Assignment) -> bool:
    """Whether a submission must not call a stand-in, which is trusted, and which it may never have seen."""
    if reaches_tests(source, assignment.list_types(Role.TEST)):
        return True
    return not (source.in_main or assignment.is_exercise) and may_have_answers(assignment, source.types)
