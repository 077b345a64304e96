"""Judged programs on a real worker: right ones, wrong ones, and those that look for the answer."""

from __future__ import annotations

import hashlib
import shutil

import pytest

from cluster.java.uploads.store import scoped_key
from cluster.limits import MIB, Limits
from cluster.wire.jobs import (
    ANONYMOUS,
    Comparison,
    Helper,
    Input,
    JobResult,
    Judging,
    Program,
    Source,
    TestCase,
    Upload,
    Verdict,
)
from tests.support.engine.java_driver import JavaDriver, main_class
from tests.support.engine.runner_fixtures import Runner

GUESSING = """
    int secret = new Scanner(new File(args[0])).nextInt(), tries = 0;
    var in = new Scanner(System.in);
    for (int guess; in.hasNextInt(); ) {
        guess = in.nextInt();
        tries++;
        System.out.println(guess == secret ? "found" : guess < secret ? "more" : "less");
        if (guess == secret) { System.err.println(tries + " guesses"); return; }
        if (tries == 10) break;
    }
    System.err.println("not found");
    System.exit(1);
"""
HALVING = """
    var in = new Scanner(System.in);
    for (int low = 0, high = 1023; ; ) {
        int middle = (low + high) / 2;
        System.out.println(middle);
        switch (in.next()) {
            case "more" -> low = middle + 1;
            case "less" -> high = middle - 1;
            default -> { return; }
        }
    }
"""
NEAR = """
    double right = Double.parseDouble(Files.readString(Path.of("answer.txt")).strip());
    double got = Double.parseDouble(Files.readString(Path.of(args[1])).strip());
    if (got == 0) throw new IllegalStateException("zero");
    System.out.println("off by " + Math.abs(right - got));
    System.exit(Math.abs(right - got) < 0.01 ? 42 : 43);
"""


def _judged(java: JavaDriver, body: str, judging: Judging, *inputs: str, wall_s: float = 20.0) -> JobResult:
    given = tuple(Input(stdin=text.encode()) for text in inputs) or (Input(),)
    limits = Limits(wall_s=wall_s * java.stretch, output_bytes=8 * MIB)
    return java.outcome(
        Program((Source("", main_class(body)),), inputs=given, limits=limits, judging=judging)
    )


def _helper(body: str) -> Helper:
    return Helper((Source("", main_class(body)),))


def test_a_program_can_not_find_what_is_expected_of_it(java: JavaDriver) -> None:
    """The program looks where a checker finds that, and in its environment."""
    looks = """
        String key = "3x".repeat(8);
        for (var root : List.of("/tmp", "/app", "/dev/shm"))
            try (var paths = Files.walk(Path.of(root))) {
                for (var file : (Iterable<File>) paths.map(Path::toFile).filter(File::isFile)::iterator)
                    if (file.length() < 99999)  // larger ones are the JDK's
                        if (new Scanner(file, "ISO-8859-1").findWithinHorizon(key, 0) != null)
                            System.out.println("found in " + file);
            }
        if ((System.getenv() + "" + System.getProperties()).contains(key)) System.out.println("found");
        System.out.println("found nothing");
    """
    case = TestCase(b"3x" * 8, "secret", 1)
    finds = 'System.exit(Files.readString(Path.of("answer.txt")).startsWith("3x3x") ? 1 : 0);'
    plain = _judged(java, looks, Judging((case,), Comparison.LINES))
    checked = _judged(java, looks, Judging((case,), checker=_helper(finds)))
    for outcome in (plain, checked):
        assert outcome.verdict is Verdict.WRONG_ANSWER
        assert outcome.runs[0].stdout == b"found nothing\n"


def test_large_output_is_right_and_the_first_difference_is_found(java: JavaDriver) -> None:
    body = 'var out = new StringBuilder(); int n = new Scanner(System.in).nextInt();' \
        'for (int i = 0; i < n; i++) out.append(i).append("\\n"); System.out.print(out);'  # fmt: skip
    text = "".join(f"{number}\r\n" for number in range(60_000)).encode()
    wrong = text.replace(b"\n59990\r", b"\n59991\r")
    judging = Judging((TestCase(text), TestCase(wrong)), returned_bytes=10)
    right, other = _judged(java, body, judging, "60000", "60000").runs
    assert (right.verdict, right.stdout, right.stdout_truncated) == (Verdict.OK, b"0\n1\n2\n3\n4\n", True)
    assert other.message == "line 59991: expected 59991, got 59990"


@pytest.mark.parametrize(
    ("output", "verdict", "message"),
    [
        ("3.141", Verdict.OK, "off by 5"),
        ("3", Verdict.WRONG_ANSWER, "off by 0.1"),
        ("0", Verdict.CHECKER_ERROR, "the checker failed: java.lang.IllegalStateException: zero (M.java:"),
        ("pi", Verdict.CHECKER_ERROR, "exit code 1 says so"),
    ],
)
def test_a_checker_decides(java: JavaDriver, output: str, verdict: Verdict, message: str) -> None:
    judging = Judging((TestCase(b"3.1415\n", "pi", 2),), checker=_helper(NEAR))
    outcome = _judged(java, f'System.out.println("{output}");', judging)
    assert outcome.verdict is verdict
    assert message in outcome.runs[0].message
    assert outcome.runs[0].points == {Verdict.OK: 2, Verdict.WRONG_ANSWER: 0}.get(verdict)


def test_a_checker_that_does_not_compile_blames_nobody(java: JavaDriver) -> None:
    outcome = _judged(java, "", Judging((TestCase(points=1),), checker=_helper("int x = ;")))
    assert (outcome.verdict, outcome.runs) == (Verdict.CHECKER_ERROR, ())
    assert outcome.compilation is not None
    assert "int x = ;" in outcome.compilation.text


@pytest.mark.parametrize(
    ("body", "verdict", "message"),
    [
        (HALVING, Verdict.OK, "10 guesses"),
        ("for (int i = 0; ; i++) System.out.println(i);", Verdict.WRONG_ANSWER, "not found"),
        ("System.out.println(5);", Verdict.WRONG_ANSWER, "not found"),
        ("throw new Error();", Verdict.RUNTIME_ERROR, "java.lang.Error"),
        ("new PrintWriter(System.out).println(5); System.in.read();", Verdict.TIME_LIMIT, "must flush"),
    ],
)
def test_a_program_talks_with_its_interactor(
    java: JavaDriver, body: str, verdict: Verdict, message: str
) -> None:
    judging = Judging((TestCase(points=1),), interactor=_helper(GUESSING))
    wall_s = 1.5 if verdict is Verdict.TIME_LIMIT else 20.0
    outcome = _judged(java, body, judging, "1022", wall_s=wall_s)
    assert outcome.verdict is verdict
    assert message in outcome.runs[0].message


def test_uploads_are_sent_once(node: Runner) -> None:
    """The worker keeps them in its state directory."""
    data = b"3\n" * 100_000
    upload = Upload("stdin", hashlib.sha256(data).hexdigest())
    text = main_class("System.out.println(System.in.readAllBytes().length);")
    program = Program((Source("", text),), judging=Judging((TestCase(b"200000"),)), uploads=(upload,))
    assert node.outcome(program).missing == (upload.sha256,)
    sent = Program(program.sources, judging=program.judging, uploads=(upload,), contents=(data,))
    for each in (sent, program):
        assert node.outcome(each).verdict is Verdict.OK
    kept = node.state / "uploads"
    assert [path.name for path in kept.iterdir()] == [scoped_key(upload.sha256, ANONYMOUS)]
    shutil.rmtree(kept)
    assert node.outcome(program).missing == (upload.sha256,)
