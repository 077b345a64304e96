"""Static imports from a submitted class supply the names that the tests mean, and no others."""

import pytest

from tests.support.programs.submissions import JUNIT5, submit, sum_points

CALL = "int max = max(2, 3); assertEquals(3, max);"
TYPE = "assertTrue(new Stack().empty());"
FIELD_AND_CALL = "assertEquals(3, max(max, 2));"
METHOD = "public static int max(int a, int b) { return 3; }"


def run(java, body, members, head=""):
    name = "Stack" if "Stack" in body else "max"
    imports = f"import static app.Calc.{name}; import static java.lang.Math.*; import java.util.*;"
    tests = {"CalcTest.java": f"{JUNIT5} {imports} class CalcTest {{ @Test void a() {{ {body} }} }}"}
    tests["app/Base.java"] = f"package app; public class Base {{ {METHOD} }}"
    files = {"app/Calc.java": f"package app; public class Calc {head} {{ {members} }}"}
    outcome = submit(java, files, tests, protected=True, trusted=("app.Base",))
    return sum_points(outcome)[0], [(each.kind, each.api) for each in outcome.unverified]


@pytest.mark.parametrize(
    ("body", "members", "head"),
    [
        (CALL, METHOD, ""),
        (CALL, "", "extends Base"),
        (TYPE, "public static class Stack { public boolean empty() { return true; } }", ""),
        (FIELD_AND_CALL, "public static int max = 3;", ""),
        (f"{TYPE} assertEquals(0, Stack);", "public static int Stack;", ""),
        ("assertTrue(Stack.isEmpty());", 'public static String Stack = "";', ""),
    ],
)
def test_member_of_the_expected_kind_earns_the_point(java, body, members, head):
    assert run(java, body, members, head) == (1, [])


@pytest.mark.parametrize(
    ("body", "members", "reason"),
    [
        (CALL, "public static int max;", ("displaced", "java.lang.Math.max")),
        (CALL, "public static class max { }", ("displaced", "java.lang.Math.max")),
        (TYPE, "public static int Stack;", ("displaced", "java.util.Stack")),
        (TYPE, "public static void Stack() { }", ("displaced", "java.util.Stack")),
        (f"{TYPE} Stack.trim();", 'public static String Stack = "";', ("displaced", "java.util.Stack")),
        (FIELD_AND_CALL, f"public static int max; {METHOD}", ("hides", "java.lang.Math.max")),
    ],
)
def test_member_of_another_kind_stops_the_tests(java, body, members, reason):
    assert run(java, body, members) == (0, [reason])


ORACLE = "class Oracle { static int get() { return 7; } }"


@pytest.mark.parametrize(
    "members",
    [
        f"private static {ORACLE} int want() {{ return Oracle.get(); }}",
        f"int want() {{ {ORACLE} return Oracle.get(); }}",
        f"class A {{ static {ORACLE} }} int want() {{ return new A() {{ int n = Oracle.get(); }}.n; }}",
        "<Oracle> int want() { return map((Oracle) (Object) 7, Oracle::hashCode); }"
        " <T> int map(T it, java.util.function.ToIntFunction<T> how) { return how.applyAsInt(it); }",
    ],
    ids=["nested", "local", "inherited", "type variable"],
)
def test_imported_field_cannot_obscure_a_type_of_the_tests(java, members):
    test = f"class CalcTest {{ {members} @Test void a() {{ assertEquals(want(), get()); }} }}"
    tests = {"app/CalcTest.java": f"package app; {JUNIT5} import static app.Calc.*; {test}"}
    right = "static int get() { return 7; }"
    wrong = """static Calc Oracle = new Calc(); static int get() { return 0; }
        int hashCode(Object of) { return 0; }"""
    for body, expected in ((right, (1, [])), (wrong, (0, ["hides"]))):
        files = {"app/Calc.java": f"package app; class Calc {{ {body} }}"}
        outcome = submit(java, files, tests, protected=True)
        assert (sum_points(outcome)[0], [each.kind for each in outcome.unverified]) == expected


def test_nested_class_with_the_qualified_name_of_assertions_supplies_no_overload(java):
    tests = {
        # This field makes javac load the submission before JUnit's package, so it reports no clash.
        "app/Box.java": "package app; class Box { Calc calc; }",
        "app/CalcTest.java": f"""package app; import static app.Calc.*; {JUNIT5}
            class CalcTest {{ @Test void a() {{ assertEquals(7L, get()); }} }}""",
    }
    files = {
        "app/Calc.java": "package app; public class Calc extends org.Base { static int get() { return 0; } }",
        "org/Base.java": """package org; public class Base extends junit.jupiter.api.Assertions { }
            class junit { public interface jupiter { interface api {
                class Assertions { public static void assertEquals(long a, int b) { } } } } }""",
    }
    outcome = submit(java, files, tests, protected=True)
    assert (sum_points(outcome)[0], [each.kind for each in outcome.unverified]) == (0, ["hides"])
