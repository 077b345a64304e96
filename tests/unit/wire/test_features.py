"""The features that a job requires of its worker, and the releases that a node accepts."""

from __future__ import annotations

import pytest

from cluster.version import LEVEL
from cluster.wire.features import check_release, level_need, list_needs
from cluster.wire.jobs import (
    EMPTY_FOLDER,
    DataFile,
    Helper,
    Judging,
    Options,
    Program,
    Source,
    UnitTests,
    Upload,
)


def test_a_job_needs_the_jdk_and_the_libraries_of_its_checker() -> None:
    """The worker runs the checker beside the program; a worker without them would hand the job back."""
    source = (Source("M.java", ""),)
    checker = Helper(source, options=Options(java=21, libraries=("assertj", "junit5")))
    program = Program(source, options=Options(libraries=("junit5",)), judging=Judging((), checker=checker))
    needs = list_needs(program)
    assert needs == ("java:21", "library:junit5", "library:assertj")


@pytest.mark.parametrize(
    ("fields", "needs"),
    [
        ({"options": Options(assertions=True, seed=0)}, ()),
        ({"uploads": (Upload("stdin", "a"),)}, ()),
        ({"uploads": (Upload("stdin", "a"), Upload("stdin", "b"))}, ("large-inputs",)),
        ({"uploads": (Upload("files", "a", jar=True),)}, ("jars",)),
        ({"unit_tests": UnitTests(protected=True)}, ("unit-tests",)),
        ({"options": Options(watches_files=True)}, (level_need(LEVEL),)),
        (
            {"unit_tests": UnitTests(files=(DataFile(f"out/{EMPTY_FOLDER}", b""),))},
            ("unit-tests", level_need(LEVEL)),
        ),
    ],
)
def test_a_job_needs_only_what_changes_its_route(fields, needs):
    assert list_needs(Program((), **fields)) == needs


@pytest.mark.parametrize("level", [LEVEL - 1, LEVEL, LEVEL + 1])
def test_an_adjacent_level_is_accepted(level):
    assert check_release((level_need(level), level_need(level - 1))) == ""


@pytest.mark.parametrize(
    ("features", "release"),
    [
        ((), "older than 0.11"),
        (("yields", "level-", "level-x"), "older than 0.11"),
        ((level_need(LEVEL - 2),), f"0.{LEVEL - 2}"),
        (("yields", level_need(LEVEL + 1), level_need(LEVEL + 2)), f"0.{LEVEL + 2}"),
    ],
)
def test_the_refusal_of_another_level_names_both_releases_and_the_remedy(features, release):
    assert check_release(features) == (
        f"its release is {release}, and this node's 0.{LEVEL}: update with all nodes stopped "
        "(docs/operate/update.md)"
    )
