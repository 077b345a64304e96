"""An assignment that asks for tests."""

from __future__ import annotations

from tests.support.programs.submissions import JUNIT5

SOLUTION = """package shop;
public class Price {
    private static final int SECRET_LIMIT = 100;
    public static int total(int count) {
        if (count < 0) throw new IllegalArgumentException("negative");
        return count >= SECRET_LIMIT ? 9 * count : 10 * count;
    }
}"""

ASSIGNMENT = {
    "solution/Price.java": SOLUTION,
    "faulty/boundary/Price.java": SOLUTION.replace(">=", ">"),
    "faulty/unchecked/src/main/java/shop/Price.java": SOLUTION.replace("< 0", "< -9"),
}

BOUNDARY = "@Test void boundary() { assertEquals(900, Price.total(100)); }"
NEGATIVE = "@Test void negative() { assertThrows(IllegalArgumentException.class, () -> Price.total(-1)); }"


def write_suite(*members, imports=JUNIT5, name="PriceTest"):
    """Return a test class whose members begin on line 2, one on each."""
    return "\n".join([f"package shop; {imports} public class {name} {{", *members, "}"])
