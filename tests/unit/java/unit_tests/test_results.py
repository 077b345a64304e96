"""One unit test's end costs one test: the others run in another JVM, and each result is told once."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from signal import SIGKILL
from typing import Any

import msgspec
import pytest

from cluster.api.points import DEFAULT_POINTS, points_of
from cluster.errors import RemoteProtocolError
from cluster.gateway.parsing.tests_request import OUTPUTS_MAX, STREAMS
from cluster.java.unit_tests.events import Ended, Found, Listed, RunFinished, decode
from cluster.java.unit_tests.placing import Placed
from cluster.java.unit_tests.results import (
    EVIDENCE_MAX,
    LEAST_OUTPUT,
    STDERR_MAX,
    TESTS_MAX,
    Results,
    Suspicions,
)
from cluster.java.unit_tests.running import outcome_of
from cluster.java.vm.protocol import DeclaredTest
from cluster.limits import FRAME_MAX
from cluster.wire.jobs import Compilation, JobResult, Run, TestVerdict, Verdict

EXITED = Run(Verdict.OK, exit_code=0, stdout=b"last words", wall_s=0.5)
KILLED = Run(Verdict.SIGNALLED, message="it died of SIGKILL", signal=SIGKILL)
LATE = Run(Verdict.TIME_LIMIT, "wall", "ran longer than 1 s", signal=SIGKILL)
FULL = Run(Verdict.MEMORY_LIMIT, "heap", "used more memory than 64 MiB")
OVER = Run(Verdict.SIGNALLED, signal=SIGKILL)


class Scene:
    """Plays JUnit's part: runs the tests that the arguments leave, until one ends its JVM."""

    def __init__(self, *tests: str, classes: Sequence[str] = ("A",), **options: Any) -> None:
        self.tests = [tuple(test.split("/")) for test in tests]
        self.results = Results(classes, cpu_s=1.0, jvm_cpu_s=10.0, output_bytes=9000, **options)
        self.jvms: list[list[str]] = []

    def tell(self, event: str, stdout: bytes = b"", cpu_s: float = 0.1, **fields: Any) -> bool:
        return self.results.on_event(msgspec.json.encode({"event": event, **fields}), stdout, cpu_s)

    def enter(self) -> list[str]:
        """Begin the next JVM; return the tests that it lists."""
        arguments = self.results.arguments()
        assert arguments
        classes = {each[1:] for each in arguments if each[0] == "+"}
        left = [
            f"{of}/{name}" for of, name in self.tests if of in classes and f"-{of}/{name}" not in arguments
        ]
        self.jvms.append(left)
        return left

    def list(self, tests: Iterable[str]) -> None:
        found = [dict(zip(("test_class", "name"), test.split("/"), strict=True)) for test in tests]
        self.tell("listed", tests=[{**each, "display_name": each["name"]} for each in found])

    def run(self, *, accompanied: bool = False, **ends: Run) -> None:
        """Run one JVM; a test whose name is in `ends` ends it."""
        left = self.enter()
        self.list(left)
        for number, test in enumerate(left):
            of, name = test.split("/")
            self.tell("began", number=number, accompanied=accompanied)
            if name in ends:
                self.results.ended(ends[name])
                return
            if not self.tell("ended", number=number, test_class=of, verdict="passed", stdout=name.encode()):
                self.results.ended(OVER)
                return
        self.tell("closed")
        assert not self.tell("over")
        self.results.ended(OVER)

    @property
    def verdicts(self) -> dict[str, str]:
        assert self.results.arguments() == ()
        return {test.name or test.test_class: test.verdict.value for test in self.results.unit_tests()}


def test_a_test_that_ends_its_jvm_costs_only_itself() -> None:
    scene = Scene("A/a", "A/b", "A/c")
    scene.run(b=EXITED)
    scene.run()
    assert scene.verdicts == {"a": "passed", "b": "crashed", "c": "passed"}
    assert scene.jvms == [["A/a", "A/b", "A/c"], ["A/c"]]
    a, b, _ = scene.results.unit_tests()
    assert (a.stdout, b.stdout, b.wall_s) == (b"a", b"last words", 0.5)
    assert b.message == "it ended the program with exit code 0, as System.exit does"


@pytest.mark.parametrize(("end", "verdict"), [(LATE, "time_limit"), (FULL, "memory_limit")])
def test_a_limit_is_told_as_that_of_the_test(end: Run, verdict: str) -> None:
    scene = Scene("A/a", "A/b")
    scene.run(a=end)
    scene.run()
    assert scene.verdicts == {"a": verdict, "b": "passed"}
    assert scene.results.unit_tests()[0].message == end.message


@pytest.mark.parametrize(
    ("end", "accompanied"), [(EXITED, True), (LATE, True), (KILLED, False), (FULL, False)]
)
def test_a_test_that_others_may_have_ended_is_run_once_more(end: Run, accompanied: bool) -> None:
    """Threads of earlier tests may exit, the host may kill, and earlier tests may have filled the memory."""
    scene = Scene("A/a", "A/b", "A/c")
    scene.run(b=end, accompanied=accompanied)
    scene.run()
    assert scene.jvms[1] == ["A/b", "A/c"]
    assert set(scene.verdicts.values()) == {"passed"}


@pytest.mark.parametrize(
    ("end", "runs_again"), [(EXITED, False), (LATE, False), (FULL, False), (KILLED, True)]
)
def test_a_protected_test_runs_again_only_after_a_kill_from_outside(end: Run, runs_again: bool) -> None:
    scene = Scene("A/a", "A/b", "A/c", protected=True)
    scene.run(b=end, accompanied=True)
    scene.run()
    assert (scene.verdicts["b"] == "passed", scene.verdicts["c"]) == (runs_again, "passed")


@pytest.mark.parametrize(("verdict", "stays"), [("passed", True), ("time_limit", False)])
def test_a_protected_test_that_fails_and_leaves_threads_is_the_last_of_its_jvm(
    verdict: str, stays: bool
) -> None:
    scene = Scene("A/a", "A/b", protected=True)
    scene.list(scene.enter())
    scene.tell("began", number=0)
    assert scene.tell("ended", number=0, test_class="A", verdict=verdict, accompanied=True) is stays


def test_it_is_not_run_for_a_third_time() -> None:
    scene = Scene("A/a", "A/b")
    scene.run(b=KILLED)
    scene.run(b=KILLED)
    assert scene.verdicts == {"a": "passed", "b": "crashed"}


def test_a_class_that_ends_each_jvm_before_its_first_test_is_given_up_after_two() -> None:
    """One alone may have been the constructor of that test's object."""
    scene = Scene("A/a", "A/b", "A/c", "B/d", classes=("A", "B"))
    for _ in range(2):
        scene.list(scene.enter())
        scene.results.ended(EXITED)
    scene.run()
    assert scene.verdicts == {"a": "crashed", "b": "crashed", "c": "crashed", "d": "passed"}


def test_a_class_that_ends_the_jvm_while_it_is_listed_costs_only_itself() -> None:
    scene = Scene("B/b", classes=("A", "B"))
    scene.enter()
    scene.results.ended(EXITED)
    scene.enter()
    scene.results.ended(EXITED)
    scene.run()
    assert scene.verdicts == {"A": "crashed", "b": "passed"}


def test_a_spoilt_jvm_is_left_and_so_is_one_that_has_used_its_processor_time() -> None:
    for spoilt, cpu_s in ((True, 0.1), (False, 9.5)):
        scene = Scene("A/a", "A/b")
        scene.list(scene.enter())
        scene.tell("began", number=0)
        ended = {"number": 0, "test_class": "A", "verdict": "passed", "spoilt": spoilt}
        assert not scene.tell("ended", cpu_s=cpu_s, **ended)
        scene.results.ended(OVER)
        scene.run()
        assert scene.jvms[1] == ["A/b"]
        assert set(scene.verdicts.values()) == {"passed"}


@pytest.mark.parametrize("verdict", [Verdict.EXPIRED, Verdict.CANCELLED])
def test_what_the_job_had_no_time_for_is_not_run(verdict: Verdict) -> None:
    scene = Scene("A/a", "A/b", "A/c")
    scene.run(b=Run(verdict))
    assert scene.verdicts == {"a": "passed", "b": "not_run", "c": "not_run"}
    assert scene.results.stopped == Run(verdict)


def test_output_and_texts_of_all_tests_together_are_bounded() -> None:
    scene = Scene("A/a", "A/b")
    scene.list(scene.enter())
    for number in range(2):
        scene.tell("began", number=number)
        scene.tell("ended", stdout=b"x" * 8000, number=number, test_class="A", verdict="passed")
    assert [len(test.stdout) for test in scene.results.unit_tests()] == [8000, LEAST_OUTPUT]


@pytest.mark.parametrize(
    "event",
    [
        b"",
        b"{}",
        b'{"event":"won"}',
        b'{"event":"began","number":-1}',
        b'{"event":"listed","tests":[{"a":1}]}',
    ],
)
def test_what_no_driver_tells_is_refused(event: bytes) -> None:
    with pytest.raises(RemoteProtocolError, match="malformed"):
        decode(event)


@pytest.mark.parametrize(
    ("tags", "points"),
    [
        (["points=3"], 3.0),
        (["slow", "points:2.5"], 2.5),
        (["3points"], 3.0),
        (["3_Points"], 3.0),
        (["points=0"], 0.0),
        (["points=2", "points=5"], 2.0),
        (["points=-1"], DEFAULT_POINTS),
        (["points=1e9"], DEFAULT_POINTS),
        (["checkpoint-7"], DEFAULT_POINTS),
        ([], DEFAULT_POINTS),
    ],
)
def test_tags_tell_what_a_test_is_worth(tags: list[str], points: float) -> None:
    assert points_of(tags) == points


def test_points_are_those_of_the_tests_that_passed() -> None:
    scene = Scene()
    scene.enter()
    found = {"test_class": "A", "name": "a", "display_name": "a", "tags": ["points=3"]}
    scene.tell("listed", tests=[{**found, "name": name} for name in "abcd"])
    for number, verdict in enumerate(("passed", "failed", "skipped", "aborted")):
        scene.tell("ended", number=number, test_class="A", verdict=verdict)
    told = [(test.points, test.points_max) for test in scene.results.unit_tests()]
    assert told == [(3.0, 3.0), (0.0, 3.0), (0.0, 0.0), (0.0, 3.0)], "a disabled test is worth nothing"


def test_the_verdicts_are_those_that_the_driver_writes() -> None:
    from cluster.java.jdk.junit_archive import driver_sources

    text = "".join(driver_sources().values())
    written = set(re.findall(r'(?:"verdict", |verdict = |\? |: )"([a-z_]+)"', text))
    assert {"passed", "failed", "error", "skipped", "aborted", "compile_error"} <= written <= set(TestVerdict)


def test_however_long_names_and_messages_are_the_outcome_fits_a_frame() -> None:
    """A tag or a name may be one constant, so that a small source has thousands of long ones."""
    scene, text = Scene(classes=("A", "B")), "x" * 4000
    scene.enter()
    for begin in range(0, 800, 20):
        found = [
            {"test_class": "A", "name": f"t{each}", "display_name": text, "tags": [text] * 10}
            for each in range(begin, begin + 20)
        ]
        scene.tell("listed", tests=found)
    failure = dict.fromkeys(("message", "expected", "actual", "trace"), text)
    for each in range(800):
        scene.tell("ended", number=each, test_class="A", verdict="failed", **failure)
        scene.tell("ended", number=-1, test_class=f"{each}{text}", verdict="failed", **failure)
    tests = scene.results.unit_tests()
    assert (tests[0].display_name, tests[0].trace) == (text, text)
    size = len(msgspec.msgpack.encode(JobResult(Verdict.TESTS_FAILED, unit_tests=tests)))
    assert size < FRAME_MAX - OUTPUTS_MAX // STREAMS - TESTS_MAX * LEAST_OUTPUT, "there is room for output"


def test_standard_error_is_bounded_and_passed_tests_use_none_of_its_capacity() -> None:
    scene, count = Scene(), 4 * EVIDENCE_MAX // STDERR_MAX
    scene.enter()
    scene.list(f"A/t{each}" for each in range(count))
    for each in range(count):
        scene.tell("began", number=each)
        ended = {"event": "ended", "number": each, "test_class": "A"}
        ended["verdict"] = "passed" if each < count // 2 else "failed"
        scene.results.on_event(msgspec.json.encode(ended), b"", 0.1, b"x" * STDERR_MAX + b"end")
    kept = [test.stderr for test in scene.results.unit_tests()]
    assert (any(kept[: count // 2]), kept[count // 2][-3:], sum(map(len, kept))) == (
        False,
        b"end",
        EVIDENCE_MAX,
    )


def test_tests_beyond_the_limit_do_not_pass_unseen():
    results = Results(["A"], cpu_s=1, jvm_cpu_s=9, output_bytes=0)
    results.arguments()
    tests = tuple(Found("A", f"t{number}()", "") for number in range(TESTS_MAX + 1))
    ends = [Ended(number, "A", TestVerdict.PASSED) for number in range(TESTS_MAX)]
    for event in (Listed(tests), *ends, Ended(TESTS_MAX, "A", TestVerdict.FAILED), RunFinished()):
        results.on_event(msgspec.json.encode(event), b"", 0.0)
    outcome = outcome_of(Compilation(), Placed({}, (), ("A",)), results)
    assert outcome.verdict is Verdict.TESTS_FAILED
    assert outcome.message.startswith(f"only {TESTS_MAX} tests fit")


def pass_all(scene, **fields):
    """Begin the next JVM, and let all its tests pass; return whether it is to go on."""
    left = scene.enter()
    scene.list(left)
    for number, test in enumerate(left):
        scene.tell("began", number=number)
        goes_on = scene.tell("ended", number=number, test_class=test[0], verdict="passed", **fields)
    return goes_on


def test_failed_container_revokes_the_points_of_its_tests():
    scene = Scene("A/a", "A/b")
    pass_all(scene)
    scene.tell("ended", number=-1, test_class="A", verdict="failed", message="no", revoked=[1, 7])
    assert [(test.points, test.points_max, test.message) for test in scene.results.unit_tests()] == [
        (1, 1, ""),
        (0, 1, "its class failed after the tests: no"),
    ]


def test_provisional_pass_is_rerun_if_its_jvm_ends_before_its_class():
    scene = Scene("A/a", "A/b", "A/c", checks_later=True)
    scene.run(b=EXITED)
    assert scene.enter() == ["A/a", "A/c"]


def test_exit_after_the_last_test_of_a_class_fails_its_provisional_passes():
    scene = Scene("A/a", "A/b", checks_later=True)
    pass_all(scene)
    scene.results.ended(EXITED)
    assert scene.verdicts == {"a": "crashed", "b": "crashed"}


def test_spoilt_jvm_with_a_provisional_pass_is_left_when_its_class_has_finished():
    scene = Scene("A/a", checks_later=True)
    assert pass_all(scene, spoilt=True)
    assert not scene.tell("closed")
    scene.results.ended(OVER)
    assert scene.verdicts == {"a": "passed"}


def test_declared_tests_that_junit_did_not_list_count_only_after_a_failure():
    scene = Scene("A/a")
    scene.run()
    declared = [DeclaredTest("A", "a", ()), DeclaredTest("A", "b", ("points=3",))]
    scene.results.add_missing(declared, TestVerdict.COMPILE_ERROR, "")
    assert scene.verdicts == {"a": "passed"}
    scene.results.add_missing(declared, TestVerdict.COMPILE_ERROR, "does not compile")
    assert [(test.points, test.points_max) for test in scene.results.unit_tests()] == [(1, 1), (0, 3)]


@pytest.mark.parametrize(
    ("reached", "end", "left"),
    [
        (0, EXITED, ["A/d"]),
        (1, EXITED, ["A/a", "A/c", "A/d"]),
        (3, EXITED, ["A/d"]),
        (3, KILLED, ["A/a", "A/b", "A/c", "A/d"]),
    ],
    ids=["setup", "constructor", "teardown", "kill"],
)
def test_end_of_the_jvm_outside_a_protected_test_is_a_failure_of_its_container(reached, end, left):
    scene = Scene("A/a", "A/b", "A/c", "A/d", protected=True, checks_later=True)
    scene.list(scene.enter())
    scene.tell("entered", tests=[0, 1, 2, 3])
    scene.tell("entered", tests=[0, 1, 2])
    for number in range(reached):
        scene.tell("began", number=number)
        scene.tell("rests", number=number)
    scene.results.ended(end)
    assert scene.enter() == left


def test_kill_beyond_the_cpu_capacity_of_a_jvm_gives_no_protected_test_a_second_run():
    scene = Scene("A/a", protected=True)
    scene.list(scene.enter())
    scene.tell("began", number=0, cpu_s=9.5)
    scene.results.ended(KILLED)
    assert scene.verdicts == {"a": "crashed"}


@pytest.mark.parametrize(("has_time", "verdict"), [(True, "time_limit"), (False, "not_run")])
def test_deadline_fails_the_interrupted_protected_test_if_the_job_had_time(has_time, verdict):
    scene = Scene("A/a", "A/b", "A/c", protected=True, suspicions=Suspicions(has_time=has_time))
    scene.run(b=Run(Verdict.EXPIRED, signal=SIGKILL))
    assert [test.verdict for test in scene.results.unit_tests()] == ["passed", verdict, "not_run"]


def test_deadline_between_two_jvms_fails_the_next_protected_test():
    scene = Scene("A/a", "A/b", protected=True, suspicions=Suspicions(has_time=True))
    scene.run(a=EXITED)
    scene.enter()
    scene.results.ended(Run(Verdict.EXPIRED))
    assert [test.verdict for test in scene.results.unit_tests()] == ["crashed", "time_limit"]


@pytest.mark.parametrize(
    ("end", "has_begun", "listed"),
    [
        (EXITED, True, "+B"),
        (msgspec.structs.replace(LATE, stack="at Calc"), True, "+B"),
        (LATE, True, "+B"),
        (LATE, False, "+A"),
        (KILLED, True, "+A"),
    ],
)
def test_protected_class_whose_code_may_have_ended_the_discovery_is_not_listed_again(end, has_begun, listed):
    suspicions = Suspicions(running_at_discovery=frozenset({"A"}))
    scene = Scene("A/a", "B/b", classes=("A", "B"), protected=True, suspicions=suspicions)
    scene.enter()
    if has_begun:
        scene.tell("discovers")
    scene.results.ended(end)
    assert scene.results.arguments() == (listed,)
    assert all(test.trace and test.trace.startswith(end.stack or "") for test in scene.results.unit_tests())


@pytest.mark.parametrize(
    ("event", "fields", "verdict"),
    [
        ("began", {"number": 1}, "passed"),
        ("closed", {}, "passed"),
        (
            "ended",
            {"number": -1, "test_class": "A", "verdict": "memory_limit", "revoked": [0]},
            "memory_limit",
        ),
    ],
)
def test_spoilt_jvm_is_left_only_once_junit_has_confirmed_or_revoked_a_doubtful_pass(event, fields, verdict):
    scene = Scene("A/a", "A/b", protected=True)
    scene.list(scene.enter())
    scene.tell("began", number=0)
    assert scene.tell("ended", number=0, test_class="A", verdict="passed", spoilt=True, doubtful=True)
    assert not scene.tell(event, **fields)
    scene.results.ended(OVER)
    scene.run()
    assert (scene.verdicts, scene.jvms[1]) == ({"a": verdict, "b": "passed"}, ["A/b"])


def test_result_of_an_earlier_jvm_stays_if_junit_repeats_the_test():
    scene = Scene("A/a", "A/b")
    scene.run(a=EXITED)
    scene.enter()
    scene.list(["A/a", "A/b"])
    for number in range(2):
        scene.tell("began", number=number)
        scene.tell("ended", number=number, test_class="A", verdict="passed")
    scene.results.ended(EXITED)
    assert scene.verdicts == {"a": "crashed", "b": "passed"}


def test_repeated_test_that_ends_the_jvm_again_blocks_only_the_next_class():
    scene = Scene("A/a", "A/b", "A/c", "B/d", classes=("A", "B"))
    scene.run(a=EXITED)
    scene.list([*scene.enter(), "A/a"])
    scene.tell("began", number=3)
    scene.results.ended(EXITED)
    scene.run()
    assert scene.verdicts == {"a": "crashed", "b": "not_run", "c": "not_run", "d": "passed"}


def test_protected_class_that_junit4_could_not_list_earns_nothing_in_a_later_jvm():
    scene = Scene("A/a", "B/initializationError", classes=("A", "B"), protected=True)
    scene.run(a=EXITED)
    scene.tests[1] = ("B", "b")
    scene.run()
    assert [(test.name, test.verdict) for test in scene.results.unit_tests()][-1] == ("b", "error")


def test_failed_setup_of_the_driver_is_an_internal_error_and_fails_no_test():
    scene = Scene("A/a", protected=True)
    assert scene.results.arguments()
    assert not scene.tell("unprepared", message="java.lang.LinkageError")
    scene.results.ended(KILLED)
    outcome = outcome_of(Compilation(), Placed({}, (), ("A",)), scene.results)
    assert (outcome.verdict, outcome.unit_tests, scene.results.arguments()) == (
        Verdict.INTERNAL_ERROR,
        (),
        (),
    )


def test_timeout_of_a_class_keeps_a_trace_beyond_the_capacity_for_messages():
    scene = Scene("A/a")
    scene.list(scene.enter())
    for _ in range(1024):
        scene.tell("ended", number=0, test_class="A", verdict="failed", message="x" * 4096)
    scene.tell("ended", number=-1, test_class="A", verdict="time_limit", trace="at Calc.close")
    assert [test.trace for test in scene.results.unit_tests() if not test.name] == ["(trace omitted)"]


def test_live_results_of_a_class_follow_its_teardown() -> None:
    reports = []
    scene = Scene("A/a", "B/b", classes=("A", "B"), checks_later=True, on_class_finished=reports.append)
    scene.list(scene.enter())
    scene.tell("ended", number=0, test_class="A", verdict="passed")
    assert reports == []
    scene.tell("ended", number=-1, test_class="A", verdict="error", revoked=[0])
    scene.tell("closed")
    scene.tell("ended", number=1, test_class="B", verdict="passed")
    scene.tell("closed")
    assert [each.listed for each in reports] == [{"A": 1, "B": 1}, {}]
    assert [[test.verdict for test in each.tests] for each in reports] == [["error"], ["passed"]]


def test_failure_outside_the_listed_tests_ends_the_live_results() -> None:
    reports = []
    scene = Scene("A/a", on_class_finished=reports.append)
    scene.list(scene.enter())
    scene.tell("ended", number=0, test_class="A", verdict="passed")
    scene.tell("ended", number=-1, test_class="A$Empty", verdict="error")
    scene.tell("closed")
    assert reports == []
