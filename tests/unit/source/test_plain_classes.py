"""The sources from which a submission can borrow no code and no value."""

import pytest

from cluster.source.plain_classes import list_plain_classes


@pytest.mark.parametrize(
    "source",
    [
        "import java.util.*; /** 1 + 1 */ interface A<T extends B & C> { List<? super T> all(int[] a); }",
        "enum A { RED, GREEN }",
        "record A(int x, java.util.List<String> names) { }",
        "class A { int val; A next; A() { } A(int val, A next) { this.val = val; this.next = next; } }",
        "abstract class A { private int v2; int get() { return v2; } abstract void run(String... words); }",
        "class A extends Exception { static final long serialVersionUID = 1L; A(String m) { super(m); } }",
    ],
)
def test_declarations_and_accessors_are_plain(source):
    assert list_plain_classes([source]) == {"A"}


@pytest.mark.parametrize(
    "source",
    [
        "interface A { int DUE = 42; }",
        "interface A { default int due(int price) { return price / 5; } }",
        "class A { boolean isLess(int a, int b) { return a < b; } }",
        "class A { boolean is() { return true; } }",
        "class A { int due; A() { due = 7; } }",
        "class A { static int expected; }",
        'enum A { FIRST("x"); A(String expected) { } }',
        "enum A { FIRST(Sign.PLUS); A(Sign expected) { } }",
        "class A { void set(String a, String b) { System.setProperty(a, b); } }",
        "import static java.lang.System.gc; class A { void run() { gc(); } }",
    ],
)
def test_code_and_values_are_not_plain(source):
    assert not list_plain_classes([source])


def test_source_that_leads_to_code_is_not_plain():
    oracle = "class Oracle { int due() { return 7; } }"
    heirs = ["class A extends Oracle { }", "class B extends A { }"]
    assert list_plain_classes([oracle, *heirs, "package p; interface C { }"]) == {"p.C"}
