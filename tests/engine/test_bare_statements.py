"""Statements outside any method, in a real compiler and JVM."""

import pytest

from cluster.limits import Limits
from cluster.wire.jobs import Input, Options, Program, Source, Verdict

MIXED = """import java.time.format.*;
var in = new Scanner(System.in);
System.out.println("n?");
int n = in.nextInt(), calls = 0;
final int LIMIT = 3;
int square(int x) { calls++; return x * x; }
class Node { Node next; int size() { return square(n); } }
static Node create() { return new Node(); }
record Point(int x, int y) {}
for (var i = 1; i <= n; i++) {
    switch (i) { case LIMIT -> System.out.println(new Point(i, square(i))); default -> Thread.sleep(1); }
}
System.out.println(List.of(create().size(), calls, args[0]));
"""


def run(java, files, *, statements=True, **options):
    sources = tuple(Source(name, text) for name, text in files.items())
    program = Program(
        sources,
        inputs=(Input(("a",), b"3"),),
        limits=Limits(wall_s=60, cpu_s=5, compile_s=30),
        options=Options(statements=statements, **options),
    )
    return java.outcome(program)


def test_statements_run_in_order_beside_imports_methods_and_classes(java):
    outcome = run(java, {"": MIXED}, lint=("all",), werror=True)
    assert outcome.verdict is Verdict.OK, outcome.compilation.text
    assert outcome.runs[0].stdout == b"n?\nPoint[x=3, y=9]\n[9, 2, a]\n"


def test_statements_use_the_other_sources_and_do_not_hide_a_class_with_their_files_name(java):
    files = {
        "Math.java": "System.out.print(Math.abs(Dog.AGE));",
        "Dog.java": "class Dog { static int AGE = -2; }",
    }
    assert run(java, files).runs[0].stdout == b"2"


def test_an_initializer_sees_the_earlier_variables_of_its_declaration(java):
    source = "int n = 5, doubled = twice();\nint twice() { return 2 * n; }\nSystem.out.print(doubled);"
    assert run(java, {"": source}).runs[0].stdout == b"10"


def test_a_stack_trace_has_the_authors_lines(java):
    source = "int a;\r\nvoid fail() {\r\nRunnable r = () -> { throw new Error(); };\r\nr.run(); }\r\nfail();"
    stderr = run(java, {"Zoo.java": source}).runs[0].stderr.decode()
    assert stderr.split("\n\tat ")[1:] == [
        "Zoo.lambda$fail$0(Zoo.java:3)",
        "Zoo.fail(Zoo.java:4)",
        "Zoo.main(Zoo.java:5)\n",
    ]


@pytest.mark.parametrize(
    ("source", "line", "column", "caret"),
    [
        ("void f() {}\nf(); int g() { return 1; } int x = y;", 2, 36, 35),
        ('f("😀");\tvoid f(String s) { int x = y; }', 1, 44, 36),
        ("f();\nMissing m = null;\nvoid f() { m = null; }", 2, 1, 0),
        ("f()\nvoid f() {}", 1, 4, 3),
        ("void f() {}\nfor (;;) {\n  f();\n", 3, 6, 5),
        ("f();\nvoid f() {\n  f();\n", 3, 6, 5),
    ],
)
def test_an_error_has_the_authors_line_and_column_and_is_reported_once(java, source, line, column, caret):
    outcome = run(java, {"": source})
    (error,) = outcome.compilation.diagnostics
    assert (error.file, error.line, error.column) == ("Main.java", line, column)
    assert outcome.message.startswith(f"Main.java:{line}: ")
    header, quoted, marker, *_details, summary = outcome.compilation.text.splitlines()
    assert header.startswith(f"Main.java:{line}: error: ")
    assert quoted == source.split("\n")[line - 1]
    assert marker.index("^") == caret
    assert summary == "1 error"


def test_without_the_option_a_hint_shows_the_main_to_write(java):
    outcome = run(java, {"": MIXED}, statements=False)
    assert outcome.verdict is Verdict.COMPILE_ERROR
    (hint,) = outcome.compilation.hints
    assert (hint.code, hint.line) == ("bare_statements", 2)
    assert "public static void main(String[] args)" in hint.message


def test_a_statement_beside_an_entry_point_stays_an_error(java):
    outcome = run(java, {"": "class A { public static void main(String[] a) {} }\nSystem.exit(0);"})
    assert outcome.verdict is Verdict.COMPILE_ERROR
    assert outcome.compilation.hints == ()


def test_a_method_that_uses_a_variable_with_var_gets_the_rule(java):
    source = "var rate = 3;\nint cost(int n) { return n * rate; }\nSystem.out.print(cost(2));"
    (hint,) = run(java, {"": source}).compilation.hints
    assert (hint.code, hint.parameters, hint.line) == ("local_var", {"name": "rate"}, 2)
