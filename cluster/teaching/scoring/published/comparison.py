"""Decides whether the results of one version of an exercise stand for another, so that no regrade is due."""

from __future__ import annotations

import hashlib

import attrs

from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.published.version import Version, encode_version


def have_same_tests(one: Version, other: Version) -> bool:
    """Whether two versions differ only in what can't change the points of an attempt's tests."""
    return one.points_max == other.points_max and _strip(one.rubric) == _strip(other.rubric)


def digest_tests(version: Version) -> str:
    """Return a text that only versions with the same tests share, and that outlasts the version's content.

    Another release may encode the same tests differently, which only causes a needless regrade.
    """
    # A migration may have added doubts to the warnings, and doubts have no stored form.
    rubric = attrs.evolve(_strip(version.rubric), warnings=tuple(map(repr, version.rubric.warnings)))
    stripped = Version(rubric, "", (), version.points_max)
    return hashlib.sha256(encode_version(stripped)).hexdigest()[:32]


def _strip(rubric: Rubric) -> Rubric:
    """Parts that a person marks affect the tests only through `out_of`, and so through `points_max`."""
    assignment = rubric.assignment.with_settings(title="", name="", manual={}, sealed=False, keep_files=False)
    if rubric.environment and not assignment.cases:  # unit tests have no entry point
        rubric = attrs.evolve(rubric, environment=attrs.evolve(rubric.environment, prefers_run=True))
    return attrs.evolve(rubric, assignment=attrs.evolve(assignment, title=""), may_omit_visible_job=False)
