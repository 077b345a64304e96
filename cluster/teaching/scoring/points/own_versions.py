"""Lets `grade` use a submission's version of a starter class that protected tests otherwise lock.

An honest student may add a method to such a class. A dishonest one may change what the tests check, so the
version counts only if the submission needs it to compile, and the grade is unverified.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from cluster.source.declarations import read_declarations
from cluster.source.java_text import fingerprint
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.grades import split_errors
from cluster.teaching.scoring.points.responses import ProgramOutcome, Reason
from cluster.wire.jobs import UnverifiedKind


def find_own_versions(
    assignment: Assignment, sources: Mapping[str, str], results: Sequence[ProgramOutcome]
) -> dict[str, Reason]:
    """Return a reason for each locked source that a submission changes, if a test did not compile."""
    if not assignment.allows_own_versions or not any(map(_has_uncompiled_test, results)):
        return {}
    files_by_class: dict[str, str] = {}
    for file, text in sources.items():
        files_by_class |= dict.fromkeys(read_declarations(text).types, file)
    reasons = {}
    for source in assignment.locked:
        if source.role is not Role.FALLBACK:
            continue
        for name in sorted(source.types & files_by_class.keys()):
            file = files_by_class[name]
            if fingerprint(sources[file]) != fingerprint(source.text):
                message = f"replaces the assignment's {name}, which the tests may rely on"
                reasons[source.name] = Reason(
                    UnverifiedKind.HIDES, file, line=1, api=name, message=message, allowed=True
                )
    return reasons


def _has_uncompiled_test(result: ProgramOutcome) -> bool:
    return result.verdict == Verdict.COMPILE_ERROR or any(
        test.verdict == Verdict.COMPILE_ERROR for test in result.unit_tests
    )


def compiles_better(results: Sequence[ProgramOutcome], others: Sequence[ProgramOutcome]) -> bool:
    """Whether these results have fewer compile errors than the others. An unrelated error may remain."""
    return _count_errors(results) < _count_errors(others)


def _count_errors(results: Sequence[ProgramOutcome]) -> int:
    return sum(len(split_errors(result.compilation.text)) for result in results if result.compilation)
