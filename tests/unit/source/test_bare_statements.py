"""The recognition of bare statements, and the class around them."""

import pytest

from cluster.source.bare_statements import find_first_statement, wrap_statements
from cluster.source.wrapped_source import LINE_END


@pytest.mark.parametrize(
    ("source", "line"),
    [
        ("System.out.println(1);", 1),
        ("// note\r\nimport java.util.*;\r\n\r\nvar list = new ArrayList<String>();", 4),
        ("int f() { return 1; }\nfor (;;) {", 2),
        ("Map<String, List<int[]>> map;", 1),
        ("record P(int x) {}\nvar p = new P(1);", 2),
        ("class Dog {}\nDog dog = new Dog();\ndog.toString();", 2),
        ("list.", 1),
        ("outer: for (;;) { break outer; }", 1),
        ('// note\n"a".chars();', 2),
        ("", 0),
        pytest.param("f();" * 2001, 0, id="too many"),
        ("class A { void f() { g(); } };", 0),
        ('class A { String s = "} f();"; } // f();', 0),
        ("class A { }\nint misplaced = 1;", 0),
        ("class A { void f() { } }\n g(); } }", 0),
        ("class A { void f() { g(; } }", 0),
        ("class A \\u007b int x = 1; \\u007d", 0),
        ("static int count;\nstatic int next() { return count++; }", 0),
        ("int count;\npublic int next() { return count++; }", 0),
        ("int count;\npublic int next() { return count++; }\nnext();", 1),
        ("Dog(String name) { this.name = name; }", 0),
        ("Public clas Dog { }", 0),
        ("module a.b { requires c; }", 0),
        ("@Deprecated\npackage a.b;", 0),
        ("@A(1)\npublic sealed\ninterface I<T>\n extends a.B,\n c.D\n permits e.F { }", 0),
        ("public @interface Mark { int value() default 1; }", 0),
    ],
)
def test_only_code_that_belongs_in_main_is_a_bare_statement(source, line):
    assert find_first_statement(source) == line


def flatten(source):
    text = wrap_statements(source, "Main").text
    return " ".join(text[text.index("final class Main") :].split()).replace("java.lang.", "")


MAIN = "public static void main(String[] args) throws Throwable {"


@pytest.mark.parametrize(
    ("source", "members", "body"),
    [
        ("f(); void f() {} f();", "static void f() {}", "f(); f();"),
        ("static <T> T f(T t) throws E {} f(1);", "static <T> T f(T t) throws E {}", "f(1);"),
        ("enum E {} if (a) {} else if (b) {}", "static enum E {}", "if (a) {} else if (b) {}"),
        ("try {} catch (E e) {} new R() {}.run();", "", "try {} catch (E e) {} new R() {}.run();"),
        ("final int A = 1, B = A + 1; f();", "static final int A = 1, B = A + 1;", "f();"),
        ("void f() { n++; } var n = 1;", "static void f() { n++; }", "var n = 1;"),
        (
            "void f() { b++; } int a[] = {1}, b, c = g.<A, B>h();",
            "static void f() { b++; } static int a[] , b, c ;",
            "{ int a[] = {1} ; Main.a = a; } { int c = g.<A, B>h() ; Main.c = c; } ;",
        ),
        ("f(); private static int n = g();", "static int n ;", "f(); { int n = g() ; Main.n = n; } ;"),
        ('void f() {} "a".chars();', "static void f() {}", '"a".chars();'),
    ],
)
def test_declarations_become_static_members_and_statements_keep_their_order(source, members, body):
    assert flatten(source) == " ".join(f"final class Main {{ {members} {MAIN} {body} }} }}".split())


def test_a_copied_line_keeps_the_columns_of_its_origin():
    source = 'int n = 1;\tvoid f() { n++; } f();\r\n/* \r */ f("é"); class A {\n}'
    wrapped = wrap_statements(source, "Main")
    lines = LINE_END.split(source)
    for line, origin in zip(LINE_END.split(wrapped.text), wrapped.origins, strict=True):
        if origin.index is None:
            pairs = zip(line.rstrip(), lines[origin.line - 1], strict=False)
            assert all(copied in {" ", written} for copied, written in pairs)


def test_many_declarations_in_one_line_are_not_wrapped():
    assert wrap_statements("f();" + "class A {}" * 1000, "Main") is None


def test_many_initializers_in_one_line_are_not_wrapped():
    assert wrap_statements("void f() { a++; } int " + "a = 1, " * 4000 + "b;", "Main") is None
