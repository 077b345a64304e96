"""Gives today's protection to a version that was stored with `protected` alone. No solution is stored."""

from __future__ import annotations

import attrs
from msgspec.structs import replace

from cluster.formatting import abbreviate
from cluster.source.declarations import list_classes
from cluster.teaching.scoring.model.assignment import Role
from cluster.teaching.scoring.points.given_files import list_given_data, list_given_sources
from cluster.teaching.scoring.points.protection import list_students_classes
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.trusted_classes import infer_trusted, may_have_answers, may_open_tests
from cluster.teaching.scoring.tasks.visible_part import NEEDED, find_shown


def protect_stored(rubric: Rubric) -> Rubric:
    """Return the rubric with today's protection, and with a note if its stored files do not suffice."""
    assignment = rubric.assignment
    policy = rubric.policy
    if assignment.settings.strict or not policy.is_protected or not assignment.tests:
        return rubric
    shown = find_shown(assignment)
    # The solution may have used any class that students see, so all of them stay trusted.
    known = replace(assignment.settings, trusted=tuple(list_classes(source.text for source in shown)))
    trusted = infer_trusted(attrs.evolve(assignment, settings=known), (), shown)
    exposed = [
        source.path
        for source in assignment.select(Role.PROVIDED, Role.FALLBACK)
        if (names := list_classes([source.text])) & trusted
        and (may_open_tests(source) or (source.reason != NEEDED and may_have_answers(assignment, names)))
    ]
    given = list_given_sources(assignment)
    exposed += [source.path for source in given if may_have_answers(assignment, source.types)]
    exposed += [file.project_path for file in list_given_data(assignment)]
    settings = replace(assignment.settings, strict=True, trusted=tuple(sorted(trusted | policy.trusted)))
    assignment = attrs.evolve(assignment, settings=settings)
    own = list_students_classes(assignment, ())
    policy = attrs.evolve(policy, trusted=frozenset(settings.trusted), is_strict=True, own=own)
    note = (
        f"a submission can use or replace {abbreviate(exposed)}, on which the tests may rely: publish again"
    )
    warnings = (*rubric.warnings, note) if exposed else rubric.warnings
    return attrs.evolve(rubric, assignment=assignment, policy=policy, warnings=warnings)
