"""Test classes share a job, and each is printed as soon as it has finished."""

import pytest

from cluster.api import schemas
from cluster.api.schemas import CompilationResult, CompiledEvent, ProgramResult
from cluster.cli.testing.class_runs import ClassRuns
from cluster.cli.testing.console import Console
from cluster.cli.testing.report import Sources
from cluster.cli.testing.schedule import Schedule
from cluster.projects.settings import BuildSettings
from cluster.wire.jobs import Diagnostic, Verdict
from tests.support.clients.unit_test_results import make_result

SOURCES = {f"{name}.java": f"class {name} {{ @Test void t() {{}} }}" for name in "ABC"}
LISTED = {"A": 1, "B": 1, "C": 1}


def make_tests(**verdicts):
    return tuple(make_result(name, "t()", verdict) for name, verdict in verdicts.items())


def make_event(listed, **verdicts):
    return schemas.TestsEvent("j", listed, make_tests(**verdicts))


def make_end(**verdicts):
    verdict = Verdict.OK if set(verdicts.values()) <= {"passed", "skipped"} else Verdict.TESTS_FAILED
    return ProgramResult(job="j", verdict=verdict, unit_tests=make_tests(**verdicts))


class FakeSuite:
    """Plays the events of the first job. A later one has a compile error."""

    def __init__(self, *events):
        self._events = events
        self.console = Console()
        self.jobs = []
        self.printed_before = []
        runs = ClassRuns(Schedule(SOURCES, SOURCES, BuildSettings()), self.console, Sources({}, {}), 3)
        self.goes_on = runs.run(self, "ABC")

    @property
    def verdicts(self):
        return [(test.test_class, test.verdict) for test in self.console.tests]

    def run_classes(self, classes):
        self.jobs.append(classes)
        for event in self._events if len(self.jobs) == 1 else [BROKEN]:
            self.printed_before.append("".join(test.test_class for test in self.console.tests))
            yield event


ERROR = Diagnostic("A.java", 1, 1, "error", "compiler.err.expected", "';' expected")
BROKEN = ProgramResult(
    job="j", verdict=Verdict.COMPILE_ERROR, compilation=CompilationResult((ERROR,), "A.java:1", 0.1, "", "")
)
ALL_PASSED = [("A", "passed"), ("B", "passed"), ("C", "passed")]
END = make_end(**dict(ALL_PASSED))


def test_classes_are_printed_once_and_as_they_finish(capsys):
    suite = FakeSuite(make_event(LISTED, A="passed"), make_event({}, B="passed"), END)
    assert suite.printed_before == ["", "A", "AB"]
    assert suite.verdicts == ALL_PASSED
    assert [line.split()[1] for line in capsys.readouterr().out.splitlines()] == ["A:", "B:", "C:"]


def test_a_failure_in_the_shared_jvm_counts(capsys):
    suite = FakeSuite(
        make_event(LISTED, A="passed", B="failed"), make_end(A="passed", B="failed", C="passed")
    )
    assert suite.jobs == ["ABC"]
    assert not suite.console.finish()
    assert capsys.readouterr().out.count("failed: B#t") == 1


def test_the_result_of_the_job_replaces_a_printed_pass(capsys):
    suite = FakeSuite(make_event(LISTED, A="passed", B="passed"), make_end(A="passed", B="error", C="error"))
    assert suite.verdicts == [("A", "passed"), ("B", "error"), ("C", "error")]
    assert "FAILED  B:" in capsys.readouterr().out


@pytest.mark.parametrize(
    "events",
    [
        [],
        [make_event({}, A="passed")],
        [make_event(LISTED, A="not_run")],
        [make_event({**LISTED, "A": 2}, A="passed")],
        [make_event({**LISTED, "A$Inner": 1}, A="passed")],
    ],
)
def test_a_class_with_missing_live_results_waits_for_the_end_of_the_job(events):
    suite = FakeSuite(*events, END)
    assert suite.printed_before[-1] == ""
    assert suite.verdicts == ALL_PASSED


def test_a_compile_error_does_not_wait_for_all_classes():
    suite = FakeSuite(CompiledEvent("j", 0.1, (ERROR,), ""), END)
    assert (suite.jobs, suite.verdicts, suite.goes_on) == (["ABC", "A"], [], False)
    assert suite.console.errors[0].startswith("the sources do not compile")
