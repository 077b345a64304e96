"""The requests for a package's tests, and the review of their results."""

from __future__ import annotations

import tracemalloc

import msgspec
import pytest

from cluster.api.uploads import PART_BYTES
from cluster.source.java_text import find_main_classes
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.contest.tasks import NEAR_LIMIT, Review
from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.model.settings import JavaSettings
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.points.responses import CaseResult, ProgramOutcome
from cluster.teaching.scoring.tasks.requests import Requests
from tests.support.teaching.problem_packages import (
    build_tasks,
    cases,
    icpc,
    write,
)


def test_a_submission_gets_only_the_included_files(tmp_path):
    files = icpc() | {"include/java/Lib.java": "class Lib { }", "include/cpp/lib.h": "", "data/make.py": ""}
    tasks = build_tasks(write(tmp_path, files | {"submissions/accepted/A.java": "class A { }"}))
    program = tasks.prepare(
        Contents({"B.java": "class B { }", "Lib.java": "class Lib { int x; }"}, {}, ()), 1
    )
    assert tasks.build(program, [0]).request.files == {
        "B.java": "class B { }",
        "Lib.java": "class Lib { }",
    }


def test_a_large_input_is_never_in_memory_as_a_whole(tmp_path):
    with (write(tmp_path, icpc()) / "data/secret/1.in").open("ab") as file:
        file.truncate(6 * PART_BYTES)
    tracemalloc.start()
    try:
        tasks = build_tasks(tmp_path)
        task = tasks.build(tasks.prepare(Contents({"A.java": "class A { }"}, {}, ()), 1), [0])
        sizes = [len(task.uploads[digest]) for digest in task.tests[0].stdin.sha256]
        peak = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    assert sizes == [PART_BYTES] * 6
    assert peak < 3 * PART_BYTES


def test_a_run_just_above_the_time_limit_is_undecided_only_once(read):
    tests = read(icpc()).tests
    late = ProgramOutcome("ok", runs=(CaseResult("ok", cpu_s=1.1),))
    assert Review(tests, [], 1.0, True, False)([0], late).runs[0].detail == NEAR_LIMIT
    assert Review(tests, [], 1.0, True, True)([0], late).runs[0].verdict == "time_limit"
    early = msgspec.structs.replace(late, runs=(CaseResult("ok", cpu_s=1.0),))
    assert Review(tests, [], 1.0, True, False)([0], early) == early


def test_the_main_class_is_found_among_others():
    source = 'package p; class A { String s = "void main("; } '
    source += "class B { static class C { static void main(String[] a) { } } }"
    assert find_main_classes(source) == ["p.B$C"]


def test_a_solution_that_sets_the_time_limit_shares_no_jvm(tmp_path):
    folder, contents = write(tmp_path, icpc()), Contents({"A.java": "class A { }"}, {}, ())
    for can_share, is_timed, sent in ((True, True, False), (True, False, True), (False, True, True)):
        tasks = build_tasks(folder, share_jvm=can_share)
        assert tasks.build(tasks.prepare(contents, 1, is_timed=is_timed), [0]).request.share_jvm is sent


@pytest.mark.parametrize(("hidden", "sent"), [("[]", True), ('["*2"]', True), ('["*1"]', False)])
def test_a_visible_test_shares_no_jvm_with_an_earlier_hidden_one(tmp_path, hidden, sent):
    settings, contents = {"assignment.yml": f"hidden: {hidden}"}, Contents({"A.java": "class A { }"}, {}, ())
    package = write(tmp_path / "package", icpc() | cases("sample/1") | cases("sample/2") | settings)
    tasks = build_tasks(package, share_jvm=True)
    assert tasks.build(tasks.prepare(contents, 1), [0]).request.share_jvm is sent

    tests = dict.fromkeys(("tests/1.in", "tests/1.out", "tests/2.in", "tests/2.out"), "1")
    assignment = read_assignment(write(tmp_path / "plain", tests | settings))
    (task,), _notes = Requests(assignment, Environment(JavaSettings(), "", 100, share_jvm=True)).tasks(
        contents
    )
    assert task.request.share_jvm is sent
