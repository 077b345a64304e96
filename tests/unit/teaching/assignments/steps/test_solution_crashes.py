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


INDEX = "ArrayIndexOutOfBoundsException"
CHECKED = f"if (k < 0) throw new {INDEX}(k); return a[k];"
TRY = "try { return a[k]; }\ncatch (Error e) { }\n"


@pytest.mark.parametrize(
    ("code", "message", "is_crash"),
    [
        (f'default -> throw\n new {INDEX}("a;b");', "a;b", False),
        (f"if (a[k] < 0)\n throw new {INDEX}();", "1", True),
        (CHECKED, "Array index out of range: -1", False),
        (CHECKED, "Index 1 out of bounds for length 1", True),
        (
            f'throw new {INDEX}("Index " + k + " out of bounds for length " + n);',
            "Index 1 out of bounds for length 1",
            False,
        ),
        (f"{TRY}catch ({INDEX} e) {{ if (log) {{ print(e); }} throw e; }}", "1", False),
        (f"{TRY}catch (RuntimeException e) {{ throw e; }}", "1", True),
        (f"{TRY}catch ({INDEX} e) {{ return a[k]; }} throw e;", "1", True),
        (f"k = a[k];\n{TRY}catch ({INDEX} e) {{ throw e; }}", "1", True),
    ],
)
def test_a_throw_counts_only_if_it_can_be_the_source_of_the_exception(code, message, is_crash):
    trace = f"\njava.lang.{INDEX}: {message}\n\tat Q.get(Q.java:1)\n\tat {CALL}"
    assert locate_crash(INDEX, trace, [("Q.java", code)]) == ("Q.java:1" if is_crash else None)
