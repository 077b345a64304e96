"""Validators of the ICPC format, stacks of threads and large inputs, on a real worker."""

from __future__ import annotations

import hashlib
import shutil

import pytest

from cluster.limits import INPUT_MAX, MIB
from cluster.wire.jobs import Helper, Input, Judging, Options, Program, Source, TestCase, Upload, Verdict
from tests.support.engine.java_driver import JavaDriver, main_class
from tests.support.engine.private_runner import Runner

ECHO = (Source("", main_class("System.out.println(new Scanner(System.in).nextLine());")),)
OBEYS = """
    if (!Files.readString(Path.of(args[1])).equals("answer") || !args[3].equals("flag")) System.exit(1);
    var words = new Scanner(System.in).nextLine().split(" ");
    if (words.length > 1) Files.writeString(Path.of(args[2] + words[1]), words[2] + "\\n");
    System.exit(Integer.parseInt(words[0]));
"""
"""A validator that ends with the output's first word, and writes its third word to the file of its second."""


def _validator(body: str) -> Helper:
    return Helper((Source("", main_class(body)),), icpc=True, args=("flag",))


def test_an_icpc_validator_decides_by_exit_code_and_feedback(java: JavaDriver) -> None:
    rows = {
        "42": ("ok", "", 10, None),
        "43 judgemessage.txt uneven": ("wrong_answer", "uneven", 0, None),
        "42 score.txt 17.5": ("ok", "", 10, 17.5),
        "42 score_multiplier.txt 0.25": ("ok", "", 2.5, None),
        "42 score.txt many": (
            "checker_error",
            "the checker failed: score.txt must have one number",
            None,
            None,
        ),
        "0": ("checker_error", "the checker failed: its exit code is 0, but must be 42 or 43", None, None),
    }
    judging = Judging((TestCase(b"answer", points=10),) * len(rows), checker=_validator(OBEYS))
    inputs = tuple(Input(stdin=text.encode()) for text in rows)
    runs = java.outcome(Program(ECHO, inputs=inputs, judging=judging)).runs
    assert [(run.verdict, run.message, run.points, run.score) for run in runs] == list(rows.values())


def test_an_icpc_interactor_reads_its_input_file_and_writes_feedback(java: JavaDriver) -> None:
    asks = "System.out.println(Files.readString(Path.of(args[0])));" + OBEYS
    judging = Judging((TestCase(b"answer"),) * 2, interactor=_validator(asks))
    inputs = (Input(stdin=b"42 score.txt 3"), Input(stdin=b"43 teammessage.txt late"))
    right, wrong = java.outcome(Program(ECHO, inputs=inputs, judging=judging)).runs
    assert (right.verdict, right.score) == (Verdict.OK, 3)
    assert (wrong.verdict, wrong.message) == (Verdict.WRONG_ANSWER, "late")


@pytest.mark.parametrize(("stack_bytes", "printed"), [(0, b""), (64 * MIB, b"500000\n" * 2)])
def test_threads_get_the_requested_stack(java: JavaDriver, stack_bytes: int, printed: bytes) -> None:
    source = """public class Main {
        static int depth(int n) { return n == 0 ? 0 : 1 + depth(n - 1); }
        public static void main(String[] args) {
            for (int i = 0; i < 2; i++) new Thread(() -> System.out.println(depth(500_000))).start();
        }
    }"""
    outcome = java.outcome(Program((Source("", source),), options=Options(thread_stack_bytes=stack_bytes)))
    assert outcome.runs[0].stdout == printed


def test_the_largest_input_is_a_file_for_the_program_and_its_checker(node: Runner) -> None:
    parts = [bytes([number]) * MIB for number in (1, 2)]
    order = [0, 1, 1, 1] * 16
    uploads = tuple(Upload("stdin", hashlib.sha256(parts[each]).hexdigest(), size=MIB) for each in order)
    body = """
        System.out.print(System.in.available());
        for (int first; (first = System.in.read()) >= 0; System.in.skipNBytes((1 << 20) - 1))
            System.out.print(" " + first);
    """
    checker = _validator(f"System.exit(new File(args[0]).length() == {INPUT_MAX} ? 42 : 43);")
    judging = Judging((TestCase(),), checker=checker)
    program = Program(
        (Source("", main_class(body)),), judging=judging, uploads=uploads, contents=tuple(parts)
    )
    (run,) = node.outcome(program).runs
    shutil.rmtree(node.state / "uploads")
    assert node.outcome(Program(ECHO, uploads=uploads)).missing
    assert (run.verdict, run.stdout.decode()) == (Verdict.OK, str(INPUT_MAX) + " 1 2 2 2" * 16)
