"""The scanner's references are matched with the student's sources."""

import pytest

from cluster.teaching.scoring.parts.rules.legacy.code_uses import read_uses


def locate(source, owner, member, line):
    output = ["\t".join(("use", owner, owner, member, "A.java", "A", str(line))), "end"]
    return [(use.file, use.line) for use in read_uses(output, {"p/A.java": source})]


@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r"])
@pytest.mark.parametrize(
    ("statement", "lines"),
    [
        ("Object n = 1;\nint valueOf;", []),
        ('Object n = /* valueOf */ 1 + "valueOf".length();', []),
        ("Object n = Integer.valueOf(1);", [2]),
        ("Object n = Integer.\\u0076alueOf(1);", [2]),
        ("Object n = Integer\n\n.valueOf(1);", [2]),
    ],
)
def test_a_reference_that_javac_may_add_counts_only_if_its_statement_names_it(statement, lines, line_end):
    source = f"class A {{\n{statement}\n}}".replace("\n", line_end)
    assert locate(source, "java.lang.Integer", "valueOf", 2) == [("p/A.java", line) for line in lines]


def test_escaped_line_ends_do_not_hide_a_reference():
    source = "class A { /* \\u000a \\u000a */ int a;\nObject n = Integer.valueOf(1); }"
    assert locate(source, "java.lang.Integer", "valueOf", 2) == [("p/A.java", 2)]


def test_the_type_of_a_field_gets_the_first_line_that_names_it_after_the_imports():
    source = "import java.util.Stack;\nclass A { // Stack\nStack<A> all; }"
    assert locate(source, "java.util.Stack", "", 0) == [("p/A.java", 3)]
