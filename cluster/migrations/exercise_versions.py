"""Reads a version of an exercise as any release encoded it. A command of 0.10.0 may send one at any time."""

from __future__ import annotations

import re
from typing import Any

import attrs
import msgspec

from cluster.migrations.exercise_protection import protect_stored
from cluster.source.declarations import read_declarations
from cluster.source.lexer import strip_code
from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.points.protection import read_starter, select_in_jars
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.tasks.data_access import restrict_stored_data

_QUALIFIER = re.compile(r"(?<![\w.])((?:[a-z]\w*+\.)*[a-z]\w*+)\.[A-Z*]")
"""The package of an import or of a qualified name."""

DROPPED_FIELDS = frozenset(
    {"idle_program_earns_all", "is_solution_suspect", "solution_failure", "starter_earns_all"}
)
"""Fields that served only the verification before publishing."""

TODAYS_RULES = (protect_stored, restrict_stored_data)
"""Each leaves a version unchanged that today's `publish` has made."""


def merge_fields(encoded: list[Any]) -> dict[str, Any]:
    """Return the fields of an object. Releases 0.5.0 to 0.10.0 hid some from 0.4.0, in a second map."""
    return {name: value for fields in encoded for name, value in fields.items() if name not in DROPPED_FIELDS}


def upgrade_rubric(rubric: Rubric) -> Rubric:
    """Apply today's rules as far as the stored files allow. `warnings` then says what remains."""
    rubric = _qualify(rubric)
    for apply_rule in TODAYS_RULES:
        rubric = apply_rule(rubric)
    return rubric


def _qualify(rubric: Rubric) -> Rubric:
    """Add what a rubric of release 0.4.0 lacks: qualified names, and whether a solution has run."""
    policy = rubric.policy
    if policy.is_qualified:
        return rubric
    assignment = rubric.assignment
    if policy.is_protected:
        submitted = policy.submitted | _list_replaceable(policy.submitted, assignment)
        policy = attrs.evolve(policy, submitted=submitted, is_qualified=True)
    is_derived = policy.is_complete and assignment.settings.submitted_classes is msgspec.UNSET
    return attrs.evolve(rubric, policy=policy, is_from_solution=rubric.is_from_solution or is_derived)


def _list_replaceable(simple_names: frozenset[str], assignment: Assignment) -> set[str]:
    """Return the classes of jars that a simple name could replace in release 0.4.0."""
    if not assignment.jars:
        return set()
    packages = {source.package for source in read_starter(assignment)}
    for text in assignment.tests.values():
        packages |= {read_declarations(text).package, *_QUALIFIER.findall(strip_code(text))}
    packages.discard("")
    return select_in_jars({f"{package}.{name}" for package in packages for name in simple_names}, assignment)
