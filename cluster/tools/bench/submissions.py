"""Submissions as courses, contests and training runs send them: as a request, and as plain commands."""

from __future__ import annotations

import random
import secrets
from collections.abc import Mapping, Sequence

import attrs

IO_TESTS = 50
UNIT_TESTS = 10

_HELLO = 'public class Main { public static void main(String[] a) { System.out.println("hello TAG"); } }'

_SORTING = """import java.util.*;
public class Main {
    static String tag = "TAG";
    public static void main(String[] args) {
        Scanner in = new Scanner(System.in);
        List<Integer> numbers = new ArrayList<>();
        for (int n = in.nextInt(); n > 0; n--) numbers.add(in.nextInt());
        numbers.sort((a, b) -> b - a);
        System.out.printf("%d%n", numbers.get(0));
    }
}
"""

_BANK = """public class Main {
    private int balance;
    void pay(int n) { if (n < 0) throw new IllegalArgumentException("TAG " + n); balance += n; }
    int balance() { return balance; }
}
"""
_TEST = """    @Test public void pays%d() {
        Main bank = new Main();
        bank.pay(%d);
        assertEquals(%d, bank.balance());
        assertThrows(IllegalArgumentException.class, () -> bank.pay(-1));
    }
"""
_IMPORTS = {
    4: "import static org.junit.Assert.*;\nimport org.junit.Test;\n",
    5: "import static org.junit.jupiter.api.Assertions.*;\nimport org.junit.jupiter.api.Test;\n",
}
_BANK_TEST = f"""public class MainTest {{
{"".join(_TEST % (number, number, number) for number in range(UNIT_TESTS))}}}
"""


@attrs.frozen
class Submission:
    """The source of a class `Main`, with pairs of input and expected output, or with the JUnit `MainTest`."""

    source: str
    tests: Sequence[tuple[str, str]] = ()
    junit: str = ""

    @property
    def files(self) -> Mapping[str, str]:
        """The files that `javac` gets."""
        return {"Main.java": self.source} | ({"MainTest.java": self.junit} if self.junit else {})

    @property
    def request(self) -> Mapping[str, object]:
        """The body of `POST /v1/run`. Unit tests have the default protection."""
        if self.junit:
            return {"source": self.source, "unit_tests": {"files": {"MainTest.java": self.junit}}}
        tests = [{"stdin": stdin, "expected": expected} for stdin, expected in self.tests]
        return {"source": self.source, "tests": tests}


def make_hello() -> Submission:
    """Return a hello-world program. Like the others below, it differs at each call, so no cache helps."""
    tag = secrets.token_hex(8)
    return Submission(_HELLO.replace("TAG", tag), [("", f"hello {tag}\n")])


def make_compile_error() -> Submission:
    """Return a hello-world program with a misspelt method."""
    hello = make_hello()
    return attrs.evolve(hello, source=hello.source.replace("println", "printLine"))


def make_endless_loop(loop: str) -> Submission:
    """Return a hello-world program with a loop of `student_loops` after its output."""
    hello = make_hello()
    return attrs.evolve(hello, source=hello.source.replace(";", f";{loop}"))


def make_sorting() -> Submission:
    """Return a program with `IO_TESTS` small tests by input and output."""
    rows = [random.sample(range(1000), 100) for _ in range(IO_TESTS)]
    tests = [(f"{len(row)}\n{' '.join(map(str, row))}\n", f"{max(row)}\n") for row in rows]
    return Submission(_SORTING.replace("TAG", secrets.token_hex(8)), tests)


def make_bank(junit: int) -> Submission:
    """Return a class with `UNIT_TESTS` tests of JUnit 4 or 5."""
    return Submission(_BANK.replace("TAG", secrets.token_hex(8)), junit=_IMPORTS[junit] + _BANK_TEST)
