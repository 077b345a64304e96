"""The input/output tests of a project without settings, with a function in place of the cluster."""

import pytest

from cluster.api.schemas import TESTS_MAX, ProgramResult, RunResult
from cluster.cli.testing import settings
from cluster.errors import ConfigError
from cluster.io_tests.outputs import REVIEWED_BYTES_MAX
from cluster.wire.jobs import Verdict
from tests.support.folders import made
from tests.support.projects.io_tests import PAIR, SOURCES, respond, run_project
from tests.support.projects.jars import sha256

LEGACY = "30 °C".encode("cp1252")


def test_a_request_has_the_program_its_data_and_the_options(tmp_path):
    options = {"main_class": "Kiln", "share_jvm": False}
    verdicts, (request,) = run_project(tmp_path, PAIR, respond(), {"clay.txt": b"red"}, **options)
    assert (verdicts, request.files) == (["passed"], {**SOURCES, "clay.txt": "red"})
    assert (request.main_class, request.share_jvm) == ("Kiln", False)
    assert [(test.name, test.stdin, test.expected) for test in request.tests] == [("1", "20", "30")]


def test_more_tests_than_one_job_may_have_are_divided(tmp_path):
    files = {f"{number}.{ending}": "1" for number in range(TESTS_MAX + 1) for ending in ("in", "out")}
    verdicts, requests = run_project(tmp_path, files, respond())
    assert (len(verdicts), [len(request.tests) for request in requests]) == (TESTS_MAX + 1, [TESTS_MAX, 1])


@pytest.mark.parametrize(
    ("expected", "run", "verdict"),
    [
        (LEGACY, {"stdout_base64": "MzAgsEM="}, "passed"),
        (LEGACY, {"stdout": "31 °C"}, "failed"),
        (LEGACY, {"stdout": "30 °C", "stdout_truncated": True}, "failed"),
        (b"3\r0", {"stdout": "3\r0"}, "passed"),
        ("30 °C", {"stdout_base64": "MzAgsEM="}, "failed"),
    ],
)
def test_a_rejected_output_is_compared_again_if_the_expected_one_is_legacy_text(
    tmp_path, expected, run, verdict
):
    files = PAIR | {"1.out": expected}
    assert run_project(tmp_path, files, respond(Verdict.WRONG_ANSWER, **run))[0] == [verdict]


def test_legacy_text_is_sent_converted_unless_it_is_too_long_to_compare_again(tmp_path):
    _verdicts, (request,) = run_project(tmp_path, PAIR | {"1.out": b"3\r0"}, respond())
    assert request.tests[0].expected == "3\n0"
    long = "3\r0" + " " * REVIEWED_BYTES_MAX
    _verdicts, (request,) = run_project(tmp_path, PAIR | {"1.out": long}, respond())
    assert request.tests[0].expected.sha256 == sha256(long.encode())


@pytest.mark.parametrize(
    ("verdict", "runs", "verdicts"),
    [
        (Verdict.TIME_LIMIT, (), ["time_limit", "time_limit"]),
        (Verdict.OK, (), ["not_run", "not_run"]),
        (Verdict.OK, (RunResult(verdict=Verdict.OK),), ["passed", "not_run"]),
    ],
)
def test_a_test_without_a_run_never_passes(tmp_path, verdict, runs, verdicts):
    result = ProgramResult(job="j", verdict=verdict, runs=runs)
    assert run_project(tmp_path, PAIR | {"2.in": "5", "2.out": "15"}, lambda _request: result)[0] == verdicts


@pytest.mark.parametrize("files", [{"2.in": "5"}, {"input.txt": "5", "output.txt": "15"}])
def test_an_input_without_an_output_and_two_tests_of_one_name_are_refused(tmp_path, files):
    with pytest.raises(ConfigError):
        run_project(tmp_path, PAIR | files, pytest.fail)


def test_beside_unit_tests_an_input_without_an_output_is_no_test(tmp_path):
    unit_test = "import org.junit.jupiter.api.Test; class KilnTest { @Test void heats() { } }"
    assert run_project(tmp_path, PAIR | {"2.in": "5", "KilnTest.java": unit_test}, respond())[0] == ["passed"]


def test_without_teaching_a_project_with_a_settings_file_is_refused(tmp_path, monkeypatch):
    monkeypatch.setattr("cluster.extensions.PARTS", ())
    assert run_project(tmp_path, PAIR, respond())[0] == ["passed"]
    with pytest.raises(ConfigError, match=settings.SETTINGS_FILE):
        settings.read_project_settings(made(tmp_path, **{"assignment.yml": "compare: exact"}), pytest.fail)
    assert not settings.can_read_settings()
