"""A stack trace tells a crash of the solution from an exception that the solution throws on purpose."""

import pytest

from cluster.teaching.assignments.steps.solution_crashes import locate_crash

SOURCE = """class Names {
    static int first(String name) {
        if (name == null) throw new NullPointerException("name");
        if (name.isBlank())
            throw new IllegalArgumentException("blank: "
                + name.length());
        return find(name).length();  // no new NullPointerException
    }
    static class Empty extends RuntimeException { }
}"""
CALL = "GradedCall0.evaluate(GradedCall0.java:9)"


@pytest.mark.parametrize(
    ("exception", "frames", "place"),
    [
        ("NullPointerException", ["Names.first(Names.java:3)"], None),
        ("NullPointerException", ["Names.first(Names.java:7)"], "Names.java:7"),
        ("NullPointerException", [], ""),
        ("IllegalArgumentException", ["Names.first(Names.java:6)"], None),
        ("Empty", [], None),
        (
            "NullPointerException",
            ["java.base/java.util.Objects.requireNonNull(Objects.java:209)", "Names.first(Names.java:7)"],
            None,
        ),
        (
            "StringIndexOutOfBoundsException",
            [
                "java.base/java.lang.String.checkIndex(String.java:4557)",
                "java.base/java.lang.String.charAt(String.java:1515)",
                "Names.first(Names.java:7)",
            ],
            "Names.java:7",
        ),
    ],
)
def test_only_an_exception_that_the_code_does_not_ask_for_is_a_crash(exception, frames, place):
    trace = "\n\tat ".join([exception, *frames, CALL])
    assert locate_crash(exception, trace, [("shop/Names.java", SOURCE)]) == place
