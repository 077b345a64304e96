"""The input/output tests of `javacluster test`, with a function in place of the cluster."""

import base64
from types import SimpleNamespace

import pytest

from cluster.api.schemas import ProgramResult, ReturnedFile, RunResult
from cluster.cli.project_tests import ModuleFiles
from cluster.cli.testing.io_files import find_pairs, read_file_settings
from cluster.client.errors import Unfinished
from cluster.errors import ConfigError
from cluster.projects.model import read_project
from cluster.teaching.cli.assignment_tests import read_cases, run_cases
from cluster.wire.jobs import Verdict
from tests.support.folders import made

SOURCES = {"Kiln.java": "class Kiln { }"}
PAIR = {"1.in": "20", "1.out": "30"}
RUNTIMES = SimpleNamespace(request=SimpleNamespace(files=100))


def respond(verdict=Verdict.OK, **fields):
    return lambda request: ProgramResult(
        job="j", verdict=verdict, runs=(RunResult(verdict=verdict, **fields),) * len(request.tests)
    )


@pytest.fixture
def run(tmp_path):
    """Return the verdicts and the requests of a project whose jobs have the results of a function."""

    def run_project(files, text, create_result, data=None):
        project = read_project(made(tmp_path / "task", **SOURCES, **files, **{"assignment.yml": text}))
        settings = read_file_settings(project.folder, pytest.fail)
        assignment = read_cases(project, find_pairs(project, project.modules[0], settings), settings)
        requests = []

        def send(request, _uploads):
            requests.append(request)
            return create_result(request)

        suite = SimpleNamespace(files=ModuleFiles(SOURCES, {}, data or {}, [], {}), send=send)
        results = run_cases(suite, assignment, RUNTIMES, {case.name for case in assignment.cases})
        return [test.verdict for result in results for test in result.unit_tests], requests

    return run_project


def test_a_request_has_the_input_files_and_no_output_of_an_earlier_run(run):
    files = PAIR | {"2.in": "5", "2.plan.txt": "15"}
    _verdicts, (request,) = run(
        files, "input_file: argument\noutput_file: plan.txt", respond(), {"plan.txt": b"30"}
    )
    assert request.files == {**SOURCES, "1.in": "20", "2.in": "5"}
    assert request.return_files == ("plan.txt",)


def test_the_worker_gets_the_comparison_the_checker_and_the_tests_of_the_settings(run):
    _verdicts, (request,) = run(PAIR, "compare: exact\ntests: [{args: [a], expected: b}]", respond())
    assert (request.compare.mode, len(request.tests)) == ("exact", 2)
    _verdicts, (request,) = run({"Check.java": "class Check { }"}, "checker: Check.java", respond())
    assert list(request.checker.files) == ["Check.java"]


@pytest.mark.parametrize(
    ("expected", "settings", "printed", "verdict"),
    [
        ("30", "compare: contains", "It is 30.", "passed"),
        ("Heat: 30", "prompts: ['Heat:']", "n? 30", "passed"),
        ("Heat: 30", "prompts: ['Heat:']", "n? 31", "failed"),
        ("30 °C".encode("cp1252"), "", "30 °C", "passed"),
        ("30 °C".encode("cp1252"), "", "31 °C", "failed"),
    ],
)
def test_an_output_that_the_worker_rejects_is_reviewed_as_in_grade(run, expected, settings, printed, verdict):
    files = PAIR | {"1.out": expected}
    assert run(files, settings, respond(Verdict.WRONG_ANSWER, stdout=printed))[0] == [verdict]


@pytest.mark.parametrize(("content", "verdict"), [(b"30\n", "passed"), (b"31", "failed"), (None, "failed")])
def test_the_written_file_decides_the_verdict(run, content, verdict):
    files = [ReturnedFile("plan.txt", 3, "text/plain", base64.b64encode(content).decode())] if content else []
    assert run(PAIR, "output_file: plan.txt", respond(stdout="30", files=tuple(files)))[0] == [verdict]


def test_a_program_gets_the_projects_output_folder(run):
    _verdicts, (request,) = run(PAIR | {"reports/.gitkeep": ""}, "output_file: reports/plan.txt", respond())
    assert "reports/.javacluster-folder" in request.files


def test_tests_that_a_deadline_cuts_off_get_another_job(run):
    def finish_one(request):
        if len(request.tests) == 1:
            return respond()(request)
        runs = (RunResult(verdict=Verdict.OK), RunResult(verdict=Verdict.EXPIRED))
        raise Unfinished("late", ProgramResult(job="j", verdict=Verdict.EXPIRED, runs=runs))

    verdicts, requests = run(PAIR | {"2.in": "5", "2.out": "15"}, "", finish_one)
    assert (verdicts, [test.name for test in requests[1].tests]) == (["passed", "passed"], ["2"])


def test_invalid_settings_are_refused_and_tests_that_need_a_solution_get_a_warning(tmp_path):
    with pytest.raises(ConfigError, match="colour"):
        read_file_settings(made(tmp_path, **{"assignment.yml": "colour: red"}), pytest.fail)
    warnings = []
    folder = made(tmp_path, **{"assignment.yml": "calls: [f()]\ntests: [{stdin: a}, {expected: b}]"})
    assert [test.expected for test in read_file_settings(folder, warnings.append).tests] == ["b"]
    assert "need the solution" in warnings[0]
