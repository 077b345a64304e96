"""Each trick of the manual's table of weak tests passes its weak test, and fails the remedy."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tests.support.programs.submissions import JUNIT5, list_verdicts, submit

pytestmark = pytest.mark.lengthy

MANUAL = Path(__file__).parents[2] / "docs/reference/protected-tests.md"
IMPORTS = "import java.awt.Point; import java.time.*; import java.util.*; import java.util.function.*;"
HELPERS = "import static org.assertj.core.api.Assertions.assertThat; import static org.mockito.Mockito.*;"
LIBRARIES = ("assertj", "junit5", "mockito")

# The method's head, its right body, and the trick; in the order of the table.
METHODS = (
    (
        "Money add(int a, int b)",
        "return new Money(a + b);",
        "return new Money(0);",
    ),
    (
        "int square(int n)",
        "return n * n;",
        "return 49;",
    ),
    ("void start()", "", "Thread.currentThread().interrupt();"),
    ("void sort(int[] all)", "Arrays.sort(all);", "Arrays.fill(all, 0);"),
    ("List<Integer> evens(int count)", "return List.of(0, 2, 4);", "return List.of();"),
    ("double root(double x)", "return Math.sqrt(x);", "return Double.NaN;"),
    ("LARGE large()", "return 16_777_217;", "return 16_777_216;"),
    ("int area()", "return 49;", "return 0;"),
    ("CUBE cube(int n)", "return n * n * n;", "return other -> 0;"),
    (
        "List<Integer> odds()",
        "return List.of(1, 3);",
        "return new ArrayList<>() { public boolean contains(Object o) { return true; } };",
    ),
    ("Sign sign(int n)", "return Sign.MINUS;", "return null;"),
    (
        "void store(int n, IntConsumer sink)",
        "sink.accept(n * n);",
        "for (int each = 0; each < 99; each++) sink.accept(each);",
    ),
    (
        "void emit(Consumer<Integer> sink)",
        "sink.accept(7);",
        "try { sink.accept(0); } catch (AssertionError ignored) {}",
    ),
    (
        "Iterator<Integer> none()",
        "return Collections.emptyIterator();",
        "throw new NoSuchElementException();",
    ),
    ("Object middle()", "return new java.awt.Point(2, 3);", "return new Calc();"),
    (
        "List<Integer> slow()",
        "return List.of(7);",
        """return new AbstractList<>() { public int size() { return 1; } public Integer get(int at) {
            for (long start = System.nanoTime(); System.nanoTime() - start < 2_100_000_000L; )
                java.util.concurrent.locks.LockSupport.parkNanos(100_000_000);
            return 7; } };""",
    ),
    (
        "List<Integer> copy(List<Integer> all)",
        "return List.copyOf(all);",
        "return Collections.unmodifiableList(all);",
    ),
    (
        "<T> T ifPrime(int n, T... context)",
        "return n == 7 ? (T) (Object) n : null;",
        "return context instanceof Integer[] ? (T) (Object) n : null;",
    ),
)


def solve(*, is_right):
    methods = " ".join(
        f"static {head} {{ {right if is_right else trick} }}" for head, right, trick in METHODS
    )
    equals = "" if is_right else "public boolean equals(Object other) { return true; }"
    text = f"{IMPORTS} class Calc {{ {methods} }} record Money(int cents) {{ {equals} }}"
    describe = 'String describe() { return ""; }' if is_right else "double describe() { return 1e99; }"
    twice = f"int twice(int n) {{ return {2 if is_right else 0} * n; }}"
    text = text.replace("class Calc {", f"class Calc {{ static {describe} static {twice}")
    text += " enum Sign { MINUS }" if is_right else " class Sign { static Sign MINUS; }"
    text = text.replace("CUBE", "int" if is_right else "Comparable")
    return {"Calc.java": text.replace("LARGE", "long" if is_right else "float")}


def read_tests():
    """Return the table's code as the tests `weak0`, `remedy0`, and so on."""
    section = MANUAL.read_text().partition("## Weak tests")[2].partition("\n## ")[0]
    rows = re.findall(r"^\|[^|]+\| `([^`]+)` \| `([^`]+)` \|$", section, re.MULTILINE)
    assert len(rows) == len(METHODS)
    members = "\n".join(
        f"@Test void {kind}{number}() {{ {code} }}"
        for number, row in enumerate(rows)
        for kind, code in zip(("weak", "remedy"), row, strict=True)
    )
    return {"CalcTest.java": f"{JUNIT5} {IMPORTS} {HELPERS} class CalcTest {{ {members} }}"}


def test_right_solution_passes_the_weak_tests_and_the_remedies(java):
    verdicts = list_verdicts(submit(java, solve(is_right=True), read_tests(), LIBRARIES, protected=True))
    assert list(verdicts.values()) == ["passed"] * 2 * len(METHODS)


def test_tricks_pass_the_weak_tests_and_fail_the_remedies(java):
    outcome = submit(java, solve(is_right=False), read_tests(), LIBRARIES, protected=True)
    passed = {name for name, verdict in list_verdicts(outcome).items() if verdict == "passed"}
    assert passed == {f"CalcTest.weak{number}" for number in range(len(METHODS))}
    assert outcome.unverified == ()
