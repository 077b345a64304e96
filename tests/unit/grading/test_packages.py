"""Problem packages are read and scored as their formats prescribe, or refused by name."""

from __future__ import annotations

import re
import stat
import tracemalloc
import zipfile

import msgspec
import pytest

from cluster.api.schemas import LimitsInfo, RequestLimits, Runtimes
from cluster.api.uploads import PART_BYTES
from cluster.errors import ConfigError
from cluster.grading.assignment import read_assignment
from cluster.grading.model.assignment import Environment
from cluster.grading.model.problem import Limits
from cluster.grading.model.settings import JavaSettings
from cluster.grading.model.submission import Contents
from cluster.grading.packages.expectations import find_differences
from cluster.grading.packages.limits import choose_limits, derive_time_limit, describe_lowered
from cluster.grading.packages.overrides import POINT_PER_TEST, overrides_scoring
from cluster.grading.packages.programs import find_main_classes
from cluster.grading.packages.review import NEAR_LIMIT, Review
from cluster.grading.packages.scoring import judge
from cluster.grading.packages.tasks import Tasks
from cluster.grading.scoring.grades import Test
from cluster.grading.scoring.responses import CaseResult, RunResult
from cluster.grading.scoring.rubric import build_items
from cluster.limits import MIB
from tests.fuzz.packages import POLYGON

MODERN = "problem_format_version: 2025-09\n"
VERDICTS = {"A": "ok", "W": "wrong_answer", "T": "time_limit", "J": "checker_error", "-": "not_run"}
RUNTIMES = Runtimes(
    (),
    LimitsInfo(10, 5, 256 * MIB, 2 * MIB, 64, 64 * MIB, 10),
    RequestLimits(16 * MIB, MIB, input_bytes=64 * MIB),
    LimitsInfo(120, 120, 512 * MIB, 8 * MIB, 64, 256 * MIB, 60),
)


def cases(*names):
    return {f"data/{name}.{end}": f"{name} {end}\n" for name in names for end in ("in", "ans")}


def icpc(settings="", **others):
    return {"problem.yaml": settings, **cases("secret/1"), **others}


def cms(settings="", count=2):
    tests = {f"{kind}/{kind}{at}.txt": "1\n" for kind in ("input", "output") for at in range(count)}
    return {"task.yaml": f"time_limit: 1\nn_input: {count}\n{settings}", **tests}


def polygon(old="", new=""):
    tests = dict.fromkeys(("tests/01", "tests/01.a", "tests/02", "tests/02.a", "A.java"), "1\n")
    return {"problem.xml": POLYGON.decode().replace(old, new), **tests}


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(text.encode())
    return folder


@pytest.fixture
def read(tmp_path):
    return lambda files, **options: read_assignment(write(tmp_path, files), **options).problem


def result(problem, letters):
    judgement = judge(problem, [CaseResult(VERDICTS[letter]) for letter in letters])
    return judgement.code, judgement.score


def build_tasks(folder):
    assignment = read_assignment(folder)
    return Tasks(assignment, assignment.problem, Environment(JavaSettings(), "", 100), {}, 120, [])


def test_only_sample_and_secret_have_tests(read):
    problem = read(icpc() | cases("sample/1", "secret/big_answer", "invalid_input/x") | {"manual/a.in": ""})
    assert [(test.name, test.secret) for test in problem.tests] == [
        ("sample/1", False),
        ("secret/1", True),
        ("secret/big_answer", True),
    ]
    assert [result(problem, each) for each in ("AAA", "AT-", "AJ-")] == [("AC", 1), ("TLE", 0), ("JE", None)]


def test_a_submission_gets_only_the_included_files(tmp_path):
    files = icpc() | {"include/java/Lib.java": "class Lib { }", "include/cpp/lib.h": "", "data/make.py": ""}
    tasks = build_tasks(write(tmp_path, files | {"submissions/accepted/A.java": "class A { }"}))
    program = tasks.prepare(
        Contents({"B.java": "class B { }", "Lib.java": "class Lib { int x; }"}, {}, ()), 1
    )
    assert tasks.build(program, [0]).request["files"] == {
        "B.java": "class B { }",
        "Lib.java": "class Lib { }",
    }


@pytest.mark.parametrize(
    "files",
    [
        {".timelimit": "\ufeff2.5\r\n"},
        {".timelimit": "2.5\n'"},
        {"domjudge-problem.ini": "; note\r\ntimelimit='2.5'\r\nname = \"two\nlines\"\r\n"},
        {"problem.yaml": MODERN + "limits: {time_limit: 2.5}"},
    ],
)
def test_the_time_limit_is_read(read, files):
    assert read(icpc() | files).limits.cpu_s == 2.5


@pytest.mark.parametrize("marker", [".timelimit", "submissions/accepted/A.java"])
def test_a_domjudge_package_needs_no_problem_yaml(read, tmp_path, marker):
    assert read(cases("secret/1")) is None
    assert read({marker: "2"}).format == "ICPC legacy"
    assert "no problem.yaml" in read_assignment(tmp_path).warnings[0]


UNSCORED_POLYGON = {**polygon(), "problem.xml": re.sub(r' points="\d+"', "", POLYGON.decode())}


@pytest.mark.parametrize(
    ("files", "settings", "points"),
    [
        (icpc() | cases("secret/2"), "limits: {cpu_s: 2}", [1, 1]),
        (icpc() | cases("secret/2"), "points: {'2': 5}", [1, 5]),
        (icpc() | cases("secret/2"), "points: {secret/2: 5}", [1, 5]),
        (icpc() | cases("sample/1"), "points: {'sample/*': 0}", [0, 1]),
        (icpc(), "tests: [{stdin: a, expected: b, points: 3}]", [1, 3]),
        (icpc(), "tests: [{stdin: a}]", [1, 1]),
        (cms(), "tests: [{stdin: a, expected: b}]", [1, 1, 1]),
        (UNSCORED_POLYGON, "", [1, 1]),
        (polygon(), "points: {'02': 5}", [1, 5]),
        (cms(), "points: {'1': 5}", [1, 5]),
    ],
)
def test_settings_of_a_plain_folder_give_the_same_points_in_a_package(tmp_path, files, settings, points):
    assignment = read_assignment(write(tmp_path, files | {"assignment.yml": settings}))
    assert overrides_scoring(assignment.settings)
    assert not assignment.problem.stop
    assert [item.points for item in build_items(assignment, None, is_solution=False)] == points
    assert (POINT_PER_TEST in assignment.warnings) == (not settings.startswith("points"))


def test_an_inline_test_without_expected_output_only_has_to_run(tmp_path):
    tasks = build_tasks(write(tmp_path, icpc() | {"assignment.yml": "tests: [{stdin: a}]"}))
    task = tasks.build(tasks.prepare(Contents({"B.java": "class B { }"}, {}, ()), 1), [0, 1])
    assert task.body([1])["tests"] == [{"name": "2", "points": 1, "stdin": "a"}]
    assert ["compare" in task.body(wanted) for wanted in ([0, 1], [1])] == [True, False]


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


def test_answers_of_public_cms_tests_stay_secret(read):
    assert all(test.secret for test in read(cms("public_testcases: all")).tests)


def test_an_output_limit_that_no_cluster_allows_is_lowered_if_the_answers_fit(tmp_path):
    assignment = read_assignment(write(tmp_path, icpc("limits: {output: 24576}")))
    limits = choose_limits(assignment.problem, assignment.settings, RUNTIMES)
    assert limits["output_bytes"] == 8 * MIB
    assert "24576 MiB" in describe_lowered(assignment.problem, assignment.settings, limits)[0]
    assignment = read_assignment(write(tmp_path, {"data/secret/1.ans": "1" * 5 * MIB}))
    with pytest.raises(ConfigError, match=r"limits_max\.output_bytes"):
        choose_limits(assignment.problem, assignment.settings, RUNTIMES)


def test_a_derived_time_limit_is_rounded_up():
    assert [derive_time_limit(Limits(), seconds) for seconds in (0, 0.2, 0.21)] == [1, 1, 2]


def test_legacy_groups_follow_the_default_grader(read):
    settings = {
        "data/testdata.yaml": "on_reject: continue\ngrader_flags: ignore_sample",
        "data/secret/testdata.yaml": "grader_flags: accept_if_any_accepted\n"
        "output_validator_flags: case_sensitive",
        "data/secret/a/testdata.yaml": "accept_score: 30\ngrader_flags: min",
        "data/secret/b/testdata.yaml": "accept_score: 70\ngrader_flags: min\non_reject: break",
    }
    tests = cases("sample/1", "secret/a/1", "secret/b/1", "secret/b/2")
    problem = read(
        {"problem.yaml": "type: scoring\nvalidator_flags: float_tolerance 1e-6", **settings, **tests}
    )
    assert (problem.points_max, problem.stop) == (100, False)
    assert problem.tests[1].flags == ("float_tolerance", "1e-6", "case_sensitive")
    assert [result(problem, each) for each in ("WAAA", "AAAW", "AWTA")] == [
        ("AC", 100),
        ("AC", 30),
        ("TLE", 0),
    ]


def test_modern_groups_have_maxima_dependencies_and_constants(read):
    settings = {
        "problem.yaml": MODERN + "type: scoring\nconstants: {k: 30}",
        "data/secret/a/test_group.yaml": "max_score: {{k}}\nargs: [x]",
        "data/secret/a/1.files/names.txt": "",
        "data/secret/b/test_group.yaml": "max_score: 70\nscore_aggregation: sum\nrequire_pass: secret/a",
    }
    problem = read(settings | cases("sample/1", "secret/a/1", "secret/b/1", "secret/b/2"))
    assert (problem.tests[1].args, list(problem.tests[1].files)) == (("x",), ["names.txt"])
    assert [result(problem, each)[1] for each in ("WAAA", "AAAW", "AWAA")] == [100, 65, 0]
    ok = CaseResult("ok")
    assert (
        judge(problem, [ok, ok, CaseResult("ok", score=5), CaseResult("ok", points=0.2, points_max=1)]).score
        == 42
    )
    assert "not 0 to 35" in judge(problem, [ok, ok, ok, CaseResult("ok", score=36)]).error


def test_polygon_groups_depend_on_each_other(read):
    problem = read(polygon())
    assert (problem.standard, problem.input_file, problem.limits.cpu_s) == ("testlib/ncmp", "in.txt", 1)
    assert [result(problem, each)[1] for each in ("AA", "AW", "WA")] == [100, 30, 0]


@pytest.mark.parametrize(
    ("files", "score"),
    [
        (cms("total_value: 200"), 100),
        (cms() | {"gen/GEN": "# ST: 30\n1 # small\n\n#ST: 70\n#COPY: x\n"}, 30),
        (cms("score_type: GroupMin\nscore_type_parameters: [[40, '.*0$'], [60, '.*']]"), 40),
    ],
)
def test_cms_scores(read, files, score):
    assert result(read(files), "AW")[1] == score


def test_cms_gives_submissions_only_the_grader(read):
    problem = read(cms("infile:\n") | dict.fromkeys(("sol/grader.java", "sol/solution.java"), ""))
    assert list(problem.included) == ["grader.java"]
    assert [solution.name for solution in problem.solutions] == ["sol/solution.java"]
    assert (problem.input_file, problem.output_file) == ("", "output.txt")


@pytest.mark.parametrize(
    ("files", "words"),
    [
        (icpc(MODERN + "type: multi-pass"), "multi-pass"),
        (icpc(MODERN + "type: submit-answer"), "submit-answer"),
        (icpc(MODERN + "languages: [cpp]"), "does not allow Java"),
        (icpc(MODERN) | {"static_validator/a.py": ""}, "static validators"),
        (
            icpc(MODERN + "type: scoring") | {"data/secret/test_group.yaml": "max_score: unbounded"},
            "unbounded",
        ),
        (icpc("problem_format_version: 2099-01"), "problem_format_version"),
        (icpc("validator_flag: x"), "validator_flag: this key is unknown"),
        (icpc("validator_flags: float_tolerance"), "float_tolerance"),
        (icpc("grading: {objective: min}"), "minimised"),
        (icpc("validation: custom"), "needs an output validator"),
        (icpc("validation: custom") | {"output_validators/a.cc": ""}, "--run-validators"),
        (icpc("validation: custom") | {"output_validators/a.rs": ""}, "a.rs"),
        (icpc("validation: custom interactive") | {"output_validators/a.py": ""}, "native interactors"),
        (icpc() | {"data/testdata.yaml": "grading: custom"}, "custom graders"),
        (icpc() | {"data/secret/2.in": ""}, "2.ans: missing"),
        (icpc() | {"domjudge-problem.ini": "special_compare = x"}, "special_compare"),
        (icpc() | {"assignment.yml": "student_files: [a]"}, "student_files"),
        ({"problem.yaml": "", "generators/g.py": "", **cases("sample/1")}, "without generated tests"),
        ({f"a/{name}": text for name, text in icpc().items()}, "one problem package at a time"),
        ({"init.yml": "test_cases: []", "1.in": "", "1.out": ""}, "DMOJ"),
        (polygon("<assets>", "<assets><interactor/>"), "interactors"),
        (polygon("%02d.a", "%02d.b"), "without generated tests"),
        (cms("output_only: true"), "output-only"),
        (cms() | {"check/manager.cpp": ""}, "communication"),
        (cms() | {"sol/grader.cpp": ""}, "none for Java"),
        (cms() | {"check/checker": ""}, "--run-validators"),
    ],
)
def test_unsupported_features_are_refused_by_name(read, files, words):
    with pytest.raises(ConfigError, match=words):
        read(files)


def test_a_zip_file_with_links_is_read_like_a_folder(tmp_path):
    with zipfile.ZipFile(tmp_path / "a.zip", "w") as archive:
        for name, text in (icpc() | cases("sample/1") | {".timelimit": "3"}).items():
            archive.writestr(f"a/{name}", text)
        link = zipfile.ZipInfo("a/data/secret/again")
        link.external_attr = stat.S_IFLNK << 16
        archive.writestr(link, "../sample")
    problem = read_assignment(tmp_path / "a.zip").problem
    assert problem.limits.cpu_s == 3
    assert (problem.tests[2].name, problem.tests[2].input.read()) == ("secret/again/1", b"sample/1 in\n")
    assert build_tasks(tmp_path / "a.zip").originals == [0, 1, 0]


@pytest.mark.parametrize("name", ["output_validator", "data/secret/group", "include/java/a.txt"])
def test_a_link_may_not_leave_the_package(tmp_path, name):
    package = write(tmp_path / "a", icpc(MODERN) | {"include/java/b.txt": ""})
    (package / name).symlink_to(write(tmp_path / "outside", {"a.txt": "private"}))
    with pytest.raises(ConfigError, match="symbolic link"):
        build_tasks(package)


def test_a_cluster_that_allows_less_is_named_with_its_setting(tmp_path):
    assignment = read_assignment(write(tmp_path, icpc("limits: {memory: 1024}")))
    with pytest.raises(ConfigError, match=r"limits_max\.memory_bytes"):
        choose_limits(assignment.problem, assignment.settings, RUNTIMES)
    assignment = read_assignment(write(tmp_path, {"assignment.yml": "limits: {memory_bytes: 100000000}"}))
    assert choose_limits(assignment.problem, assignment.settings, RUNTIMES) == {
        "memory_bytes": 100_000_000,
        "output_bytes": 8 * MIB,
        "stack_bytes": 64 * MIB,
        "thread_stack_bytes": 64 * MIB,
    }


def test_a_large_input_is_never_in_memory_as_a_whole(tmp_path):
    with (write(tmp_path, icpc()) / "data/secret/1.in").open("ab") as file:
        file.truncate(6 * PART_BYTES)
    tracemalloc.start()
    try:
        tasks = build_tasks(tmp_path)
        task = tasks.build(tasks.prepare(Contents({"A.java": "class A { }"}, {}, ()), 1), [0])
        sizes = [len(task.uploads[digest]) for digest in task.tests[0]["stdin"]["sha256"]]
        peak = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    assert sizes == [PART_BYTES] * 6
    assert peak < 3 * PART_BYTES


def test_a_run_just_above_the_time_limit_is_undecided_only_once(read):
    tests = read(icpc()).tests
    late = RunResult("ok", runs=(CaseResult("ok", cpu_s=1.1),))
    assert Review(tests, [], 1.0, True, False)([0], late).runs[0].detail == NEAR_LIMIT
    assert Review(tests, [], 1.0, True, True)([0], late).runs[0].verdict == "time_limit"
    early = msgspec.structs.replace(late, runs=(CaseResult("ok", cpu_s=1.0),))
    assert Review(tests, [], 1.0, True, False)([0], early) == early


@pytest.mark.parametrize(
    ("settings", "name", "agreeing", "differing"),
    [
        ("", "wrong_answer/A.java", "WT", "TW"),
        ("", "mixed/A.java", "T-", "W-"),
        (MODERN, "wrong_answer/A.java", "AW", "WT"),
        (MODERN, "other/B.java", "AT", "TT"),
    ],
)
def test_jury_solutions_are_compared_with_their_expectations(read, settings, name, agreeing, differing):
    jury = {
        f"submissions/{name}": "// @EXPECTED_RESULTS@: CORRECT, TIMELIMIT" * name.startswith("mixed"),
        "submissions/submissions.yaml": "other/{B,C}.*: {required: [TLE], secret/1: {permitted: [AC]}}",
    }
    problem = read(icpc(settings) | cases("secret/2") | jury)

    def differences(letters):
        runs = [CaseResult(VERDICTS[letter]) for letter in letters]
        tests = [Test(t.name, t.name, run.verdict, 0, 1) for t, run in zip(problem.tests, runs, strict=True)]
        return find_differences(problem.solutions[0], judge(problem, runs), tests, 1)

    assert not differences(agreeing)
    assert differences(differing)


def test_the_main_class_is_found_among_others():
    source = 'package p; class A { String s = "void main("; } '
    source += "class B { static class C { static void main(String[] a) { } } }"
    assert find_main_classes(source) == ["p.B$C"]
