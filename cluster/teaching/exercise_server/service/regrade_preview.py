"""Describes what a regrade will do to a student's grade. Pure.

It builds the student as `recorder` will store them, and asks the grade function.
"""

from __future__ import annotations

from collections.abc import Mapping

import attrs
from msgspec import UNSET, UnsetType
from msgspec.structs import replace

from cluster.formatting import number
from cluster.teaching.api.gradebook import RegradedStudent
from cluster.teaching.exercise_server.service import regrading
from cluster.teaching.exercise_server.service.standings import Standing
from cluster.teaching.exercise_server.store.regrades import NewResult
from cluster.teaching.scoring.gradebook.grades import compare_grades, measure_change


def preview_regrade(standing: Standing, results: Mapping[int, NewResult]) -> RegradedStudent | None:
    """Return None for a student who lacks a result, or takes no part."""
    scaled = regrading.scale_manual_points(standing.student, standing.version.points_max)
    if not regrading.is_complete(results) or not (results or scaled != standing.student):
        return None
    failure = regrading.explain_failure(standing.attempts, results)

    def regrade(*, keep_higher: bool) -> Standing:
        replaced = regrading.replace_results(
            standing.attempts, {} if failure else results, keep_higher=keep_higher
        )
        return attrs.evolve(standing, student=scaled, attempts=replaced)

    after = regrade(keep_higher=False)
    described = _describe(standing, after, regrade(keep_higher=True))
    return replace(described, failure=failure, in_doubt=bool(after.in_doubt) or UNSET)


def preview_restoring(standing: Standing, shares: Mapping[int, float]) -> RegradedStudent | None:
    """Return None unless the student gains from the higher points before a regrade, now or once marked."""
    if not shares:
        return None
    restored = attrs.evolve(standing, attempts=regrading.restore_higher(standing.attempts, shares))
    is_higher = compare_grades(standing.provisional, restored.provisional) == "gains"
    return _describe(standing, standing, restored) if is_higher else None


def _describe(before: Standing, after: Standing, kept: Standing) -> RegradedStudent:
    old, new, new_kept = before.grade, after.grade, kept.grade
    return RegradedStudent(
        number=before.student.id,
        id=before.student.external,
        name=before.student.name,
        course=before.course.id if before.course else "",
        course_name=before.course.name if before.course else "",
        before=old,
        after=new,
        after_kept=new_kept,
        effect=compare_grades(old, new),
        effect_kept=compare_grades(old, new_kept),
        change=measure_change(old, new) if old and new else UNSET,
        change_kept=measure_change(old, new_kept) if old and new_kept else UNSET,
        remark=_explain(before, after),
        remark_kept=_explain(before, kept),
    )


def _explain(before: Standing, after: Standing) -> str | UnsetType:
    """Say what happens to a student who lacks a grade before the regrade, or afterwards."""
    if after.grade:
        return UNSET if before.grade else "gets a grade"
    if after.in_doubt:
        return "in doubt until you decide"
    if (new := after.provisional) is None:
        return "no attempt has points"
    old = before.provisional
    if old is None or old.attempt != new.attempt:
        return f"attempt {new.attempt} will count, and needs marks"
    earlier, later = (_format_tests(each, new.attempt) for each in (before, after))
    tests = "" if earlier == later else f"; its tests give {later} in place of {earlier}"
    return f"attempt {new.attempt} still needs marks{tests}"


def _format_tests(standing: Standing, counted: int | None) -> str:
    attempt = next(each for each in standing.weighted if each.number == counted)
    return f"{number(max(attempt.points or 0.0, attempt.kept or 0.0))}/{number(attempt.points_max or 0.0)}"
