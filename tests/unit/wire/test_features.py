"""Features that a job needs of its worker."""

from __future__ import annotations

import pytest

from cluster.wire.features import JUDGING, RUNTIMES, SUPPORT_FILES, list_needs
from cluster.wire.jobs import (
    Helper,
    Judging,
    Options,
    Program,
    ReturnFiles,
    Source,
    Support,
    UnitTests,
    Upload,
)
from cluster.wire.traces import Tracing
from cluster.wire.uses import UseSearch


def test_a_job_needs_the_jdk_and_the_libraries_of_its_checker() -> None:
    """The worker runs the checker beside the program; a worker without them would hand the job back."""
    source = (Source("M.java", ""),)
    checker = Helper(source, options=Options(java=21, libraries=("assertj", "junit5")))
    program = Program(source, options=Options(libraries=("junit5",)), judging=Judging((), checker=checker))
    needs = list_needs(program)
    assert needs == (JUDGING, RUNTIMES, "java:21", "library:junit5", "library:assertj")


def test_support_files_need_a_feature() -> None:
    source = (Source("M.java", ""),)
    assert list_needs(Program(source)) == ()
    assert list_needs(Program(source, support=Support(source))) == (SUPPORT_FILES,)


@pytest.mark.parametrize(
    ("fields", "feature"),
    [
        ({"judging": Judging((), ignore_case=True)}, "contest-judging"),
        ({"judging": Judging((), standard="cms")}, "contest-judging"),
        ({"judging": Judging((), interactor=Helper((), icpc=True))}, "contest-judging"),
        ({"judging": Judging((), checker=Helper((), args=("a",)))}, "contest-judging"),
        ({"options": Options(thread_stack_bytes=1)}, "thread-stack"),
        ({"uploads": (Upload("stdin", "a"), Upload("stdin", "b"))}, "large-inputs"),
        ({"return_files": ReturnFiles(1, 1)}, "returned-files"),
        ({"options": Options(uses=UseSearch(("java.util",)))}, "uses"),
        ({"options": Options(trace=Tracing())}, "traces"),
        ({"options": Options(seed=0)}, "seeds"),
        ({"unit_tests": UnitTests(junit=("a.jar",))}, "junit-options"),
        ({"unit_tests": UnitTests(limits_per_invocation=True)}, "junit-options"),
        ({"unit_tests": UnitTests(stubs_forbidden=True)}, "forbidden-stubs"),
        ({"unit_tests": UnitTests(strict=True)}, "strict-tests"),
    ],
)
def test_a_field_that_old_workers_would_ignore_needs_a_feature(fields, feature):
    assert feature in list_needs(Program((), **fields))


@pytest.mark.parametrize("fields", [{"protected": True}, {"submitted": ()}])
def test_protected_tests_need_a_feature(fields):
    assert "protected-tests" in list_needs(Program((), unit_tests=UnitTests(**fields)))
    assert "protected-tests" not in list_needs(Program((), unit_tests=UnitTests()))


def test_typed_input_needs_more_than_traces() -> None:
    program = Program((Source("A.java", ""),), options=Options(trace=Tracing(typed_input=True)))
    assert set(list_needs(program)) == {"traces", "typed-input"}
