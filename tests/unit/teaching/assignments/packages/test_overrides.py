"""The `assignment.yml` of a problem package."""

from __future__ import annotations

import re

import pytest

from cluster.api.requests import encode_fields
from cluster.errors import ConfigError
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.contest.scoring import judge
from cluster.teaching.scoring.model.doubts import list_doubts
from cluster.teaching.scoring.model.settings import overrides_scoring
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.points.responses import CaseResult
from cluster.teaching.scoring.points.rubric import build_items
from tests.fuzz.packages import POLYGON
from tests.support.teaching.problem_packages import (
    MODERN,
    build_tasks,
    cases,
    cms,
    icpc,
    polygon,
    write,
)

UNSCORED_POLYGON = {**polygon(), "problem.xml": re.sub(r' points="\d+"', "", POLYGON.decode())}


@pytest.mark.parametrize(
    ("files", "settings", "points"),
    [
        (icpc() | cases("secret/2"), "points: {'2': 5}", [1, 5]),
        (icpc() | cases("secret/2"), "points: {secret/2: 5}", [1, 5]),
        (icpc() | cases("sample/1"), "points: {'sample/*': 0}", [0, 1]),
        (icpc(), "tests: [{stdin: a, expected: b, points: 3}]\npoints: {}", [1, 3]),
        (cms(), "tests: [{stdin: a, expected: b}]\npoints: {}", [1, 1, 1]),
        (polygon(), "points: {'02': 5}", [1, 5]),
        (cms(), "points: {'1': 5}", [1, 5]),
    ],
)
def test_settings_of_a_plain_folder_give_the_same_points_in_a_package(tmp_path, files, settings, points):
    assignment = read_assignment(write(tmp_path, files | {"assignment.yml": settings}))
    assert overrides_scoring(assignment.settings)
    assert not assignment.problem.stop
    assert [item.points for item in build_items(assignment, None, is_solution=False)] == points
    assert list_doubts(assignment.warnings, assignment.settings) == []


@pytest.mark.parametrize("files", [icpc(), icpc(MODERN), UNSCORED_POLYGON])
@pytest.mark.parametrize("settings", ["title: Round 1", "tests: [{stdin: a, expected: b}]"])
def test_a_package_stays_pass_fail_with_settings_that_give_no_points(tmp_path, files, settings):
    problem = read_assignment(write(tmp_path, files | {"assignment.yml": settings})).problem
    passed = [CaseResult("ok")] * len(problem.tests)
    assert judge(problem, passed).score == problem.points_max
    assert judge(problem, [*passed[1:], CaseResult("wrong_answer")]).score == 0


@pytest.mark.parametrize(
    ("files", "settings"), [(icpc(), "tests: [{stdin: a, points: 3}]"), (cms(), "tests: [{stdin: a}]")]
)
def test_added_tests_that_the_packages_scoring_does_not_cover_are_a_doubt(tmp_path, files, settings):
    assignment = read_assignment(write(tmp_path, files | {"assignment.yml": settings}))
    (doubt,) = list_doubts(assignment.warnings, assignment.settings)
    assert doubt.answers[0].settings == {"points": {}}


def test_an_inline_test_without_expected_output_only_has_to_run(tmp_path):
    tasks = build_tasks(write(tmp_path, icpc() | {"assignment.yml": "tests: [{stdin: a}]"}))
    task = tasks.build(tasks.prepare(Contents({"B.java": "class B { }"}, {}, ()), 1), [0, 1])
    assert encode_fields(task.build_request([1]))["tests"] == [{"name": "2", "points": 1, "stdin": "a"}]
    assert ["compare" in encode_fields(task.build_request(wanted)) for wanted in ([0, 1], [1])] == [
        True,
        False,
    ]


def test_stop_orders_tests_as_in_a_plain_folder(read):
    assert [test.name for test in read(icpc() | cases("secret/2", "secret/10")).tests][1] == "secret/10"
    assert [test.name for test in read({"assignment.yml": "stop: true"}).tests][1] == "secret/2"


def test_settings_without_points_keep_the_packages_points(tmp_path):
    assignment = read_assignment(write(tmp_path, cms() | {"assignment.yml": "limits: {cpu_s: 2}"}))
    assert not overrides_scoring(assignment.settings)


@pytest.mark.parametrize(
    ("files", "settings"),
    [
        (icpc("validation: custom"), "compare: {absolute: 0.1}"),
        (icpc(MODERN) | {"output_validator/a.rs": ""}, "compare: tokens"),
        (icpc() | {"domjudge-problem.ini": "special_compare = float"}, "compare: tokens"),
        (icpc("validation: custom") | {"data/secret/2.in": ""}, "checker: C.java"),
        (icpc("type: scoring") | {"data/testdata.yaml": "grading: custom\ngrader_flags: x"}, "points: 2"),
        (polygon("<assets>", "<assets><interactor/>"), "interactor: C.java"),
        (polygon("std::ncmp.cpp", ""), "checker: C.java"),
        (cms() | {"check/manager.cpp": "", "check/checker.pas": ""}, "interactor: C.java"),
    ],
)
def test_a_part_that_settings_replace_may_be_unsupported(read, files, settings):
    with pytest.raises(ConfigError):
        read(files)
    assert not read({"assignment.yml": settings, "C.java": ""}).native_validators


def test_files_adds_data_but_no_tests_or_sources(read):
    others = {"words.txt": "", "submissions/accepted/A.java": "", "assignment.yml": "files: ['*']"}
    assert list(read(icpc() | others).included) == ["problem.yaml", "words.txt"]
