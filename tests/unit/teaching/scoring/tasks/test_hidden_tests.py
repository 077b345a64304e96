"""Removing hidden tests from sources."""

from __future__ import annotations

import pytest

from cluster.source.junit_source import find_tests
from cluster.teaching.scoring.tasks.hidden_tests import blank_hidden_tests


def blank(*hidden, **sources):
    tests = {(test.test_class, test.method, test.parameters) for test in find_tests(sources.values())}
    secret = {test for test in tests if f"{test[0]}.{test[1]}" in hidden}
    assert len(secret) == len(hidden)
    return blank_hidden_tests(sources, secret, tests - secret)


MIXED = """import java.util.*;
import shop.Walnut;
class T {
    static final int[] WALNUTS = {1, 2}, MORE_WALNUTS = {3};
    static final int SHARED = 4;
    Runnable walnutTask = () -> { check("walnut"); };
    @TempDir Path folder;
    T() { }
    @BeforeEach void prepare() { }
    // expects a walnut
    @ParameterizedTest @MethodSource("walnutSource") @Tag("points=2")
    void secret(int n) { walnutHelper(SHARED, folder, new WalnutBox()); walnutTask.run(); } // walnut
    static Stream<Integer> walnutSource() { return Stream.of(WALNUTS[0]); }
    private void walnutHelper(int n, Path p, Object o) { check(new Walnut("}")); }
    static class WalnutBox { public String toString() { return "walnut"; } }
    @Test void open() { check(SHARED); }
    void check(Object o) { }
    public String toString() { return "T"; }
}"""


def test_a_hidden_method_goes_with_the_members_that_only_it_uses():
    text = blank("T.secret", T=MIXED)["T"]
    kept = [at for at, line in enumerate(text.split("\n"), 1) if line.strip()]
    assert kept == [1, 3, 5, 7, 8, 9, 16, 17, 18, 19]
    assert all(text.split("\n")[at - 1] == MIXED.split("\n")[at - 1] for at in kept)
    assert "walnut" not in text.lower()


def test_a_class_of_hidden_tests_leaves_only_its_package():
    secret = (
        "package p; import q.Walnut; class S { @BeforeEach void a() { new Walnut(); } @Test void b() { } }"
    )
    texts = blank("p.S.b", S=secret, T="package p; class T { @Test void c() { } }")
    assert texts["S"].split() == ["package", "p;"]
    assert texts["T"] == "package p; class T { @Test void c() { } }"


def test_a_hidden_class_that_visible_tests_use_loses_its_tests():
    secret = "class S { static int N = 1; @Test void b() { walnut(); } }"
    texts = blank("S.b", S=secret, T="class T { @Test void c() { use(S.N); } }")
    assert " ".join(texts["S"].split()) == "class S { static int N = 1; }"


@pytest.mark.parametrize(
    "base",
    [
        "abstract class Base { @Test void t() { } }",
        "abstract class Base { @Nested class N { @Test void t() { } } }",
    ],
)
def test_a_visible_class_keeps_the_tests_that_a_hidden_class_inherits_too(base):
    name = "S$N.t" if "Nested" in base else "S.t"
    texts = blank(name, Base=base, S="class S extends Base { int walnut; }", T="class T extends Base { }")
    assert (texts["Base"], texts["S"].strip()) == (base, "")


def test_an_inherited_method_that_is_hidden_in_a_visible_class_goes():
    base = "abstract class Base { @Test void t() { walnut(); } @Test void u() { } }"
    texts = blank("S.t", Base=base, S="class S extends Base { }", T="class T extends Base { }")
    assert "walnut" not in texts["Base"]


def test_a_hidden_nested_class_goes_whole():
    source = "class T { @Nested class N { int walnut; @Test void t() { } } @Test void u() { } }"
    assert " ".join(blank("T$N.t", T=source)["T"].split()) == "class T { @Test void u() { } }"


def test_an_inherited_nested_test_is_listed_for_each_subclass():
    base = "abstract class Base { @Nested class N { @Test void t() { } } }"
    tests = find_tests([base, "class A extends Base { } class B extends Base { }"])
    assert [(test.test_class, test.nested_class) for test in tests] == [("A$N", "Base$N"), ("B$N", "Base$N")]
