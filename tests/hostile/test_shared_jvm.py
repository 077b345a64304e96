"""Tests of one program in a shared JVM, on a real worker."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest
from msgspec.structs import replace

from cluster.wire.jobs import Input, Judging, Options, Program, Run, Sharing, TestCase, Verdict
from tests.hostile.catalogue import CARRIERS, Carrier
from tests.support.engine.java_driver import JavaDriver, main_class, program

INPUTS = tuple(Input((f"a{number}",), b"%d" % number) for number in range(4))
ECHO = main_class("System.out.print(System.in.read() - '0');")


def _program(text: str, sharing: Sharing = Sharing.ON, **limits: float) -> Program:
    limits = {"cpu_s": 4.0, **limits}
    return replace(program(text, **limits), inputs=INPUTS, sharing=sharing)


def _describe_sharing(runs: tuple[Run, ...]) -> str:
    return "".join("s" if run.shared_jvm else "-" for run in runs)


def _compare(java: JavaDriver, shared: Program) -> str:
    """Check that sharing changes no result, and return which tests shared a JVM."""
    runs = java.outcome(shared).runs
    alone = java.outcome(replace(shared, sharing=Sharing.OFF)).runs
    assert _describe_sharing(alone) == "----"
    unmeasured = {"wall_s": 0.0, "cpu_s": 0.0, "peak_memory_bytes": 0, "shared_jvm": False}
    assert [replace(run, **unmeasured) for run in runs] == [replace(run, **unmeasured) for run in alone]
    return _describe_sharing(runs)


@pytest.mark.parametrize("row", CARRIERS, ids=lambda row: row.id)
def test_no_state_reaches_the_next_test(java: JavaDriver, row: Carrier) -> None:
    assert _compare(java, _program(main_class(row.body, row.members), **row.limits)) == row.shared


def test_arguments_properties_assertions_and_values_are_those_of_separate_jvms(java: JavaDriver) -> None:
    text = """public class A { public String run() {
        try { assert false; } catch (RuntimeException e) { }
        return "é" + System.getProperty("x") + System.getProperty("sun.java.command");
    } }"""
    plain = replace(_program(text), options=Options(properties=(("x", "y"),)))
    assert _compare(java, plain) == "ssss"
    assert _compare(java, replace(plain, options=Options(assertions=True))) == "----"


def test_the_patched_jdk_has_the_traces_messages_and_members_of_plain_java(
    java: JavaDriver, tmp_path: Path
) -> None:
    body = """Object broken = new Object() { public int hashCode() { throw new IllegalStateException(); } };
        for (Runnable use : List.<Runnable>of(() -> new HashSet<>().add(broken), () -> Objects.hash(broken),
                broken::toString, () -> new Hashtable<>().get(null))) {
            try { use.run(); } catch (RuntimeException e) { e.printStackTrace(System.out); }
        }
        for (Class<?> type : List.of(Object.class, HashMap.class)) {
            Arrays.stream(type.getDeclaredMethods()).map(String::valueOf).sorted().forEach(System.out::println);
        }"""
    (tmp_path / "M.java").write_text(main_class(body))
    subprocess.run(["javac", "-J-XX:TieredStopAtLevel=1", "M.java"], cwd=tmp_path, check=True)
    plain = subprocess.run(["java", "M"], cwd=tmp_path, capture_output=True, check=True)
    assert java.run(main_class(body)).stdout.decode() == plain.stdout.decode()


def test_only_the_first_wrong_answer_is_repeated_in_a_jvm_of_its_own(java: JavaDriver) -> None:
    judging = Judging(tuple(TestCase(expected, points=1) for expected in (b"0", b"x", b"x", b"3")))
    assert _compare(java, replace(_program(ECHO), judging=judging)) == "s-ss"


def test_a_wrong_answer_that_a_new_jvm_does_not_repeat_ends_the_sharing(java: JavaDriver) -> None:
    random = _program(main_class("System.out.print(new Random().nextLong());"))
    outcome = java.outcome(replace(random, judging=Judging((TestCase(b"x"),) * 4)))
    assert _describe_sharing(outcome.runs) == "----"


def test_the_peak_memory_of_each_test_is_near_that_in_a_jvm_of_its_own(java: JavaDriver) -> None:
    body = "Arrays.fill(new long[System.in.read() % 2 == 0 ? 2_500_000 : 1], 1);"
    runs = java.outcome(_program(main_class(body))).runs
    # Without a cgroup the peak is sampled, and a busy node can miss a JVM that exits at once.
    alone = java.outcome(_program(main_class(f"{body} Thread.sleep(500);"), Sharing.OFF)).runs
    assert _describe_sharing(runs) == "ssss"
    expected = pytest.approx([run.peak_memory_bytes for run in alone], abs=8 << 20)
    assert [run.peak_memory_bytes for run in runs] == expected


@pytest.mark.parametrize("sharing", [Sharing.ON, Sharing.OFF])
@pytest.mark.parametrize(("return_above_s", "is_complete"), [(0.5, False), (600.0, True)])
def test_a_worker_returns_only_tests_that_take_longer_than_the_gateway_allows(
    java: JavaDriver, sharing: Sharing, return_above_s: float, is_complete: bool
) -> None:
    slow = replace(_program(main_class("Thread.sleep(400);"), sharing), return_above_s=return_above_s)
    outcome = java.outcome(slow)
    assert outcome.verdict is Verdict.OK
    assert outcome.runs
    assert (len(outcome.runs) == len(INPUTS)) is is_complete


def test_a_short_time_limit_is_decided_in_separate_jvms(java: JavaDriver) -> None:
    assert _describe_sharing(java.outcome(_program(ECHO, cpu_s=0.9)).runs) == "----"


@pytest.mark.parametrize(
    ("body", "done"),
    [
        ("java.util.function.LongSupplier clock = System::nanoTime;", 0),
        ("System.nanoTime();", 0),
        ("if (System.in.read() == '1') while (true) { }", 1),
    ],
)
def test_a_worker_leaves_tests_that_cannot_share_to_the_gateway(
    java: JavaDriver, body: str, done: int
) -> None:
    outcome = java.outcome(_program(main_class(body), Sharing.WHILE_FAST))
    assert (outcome.verdict, len(outcome.runs)) == (Verdict.OK, done)
