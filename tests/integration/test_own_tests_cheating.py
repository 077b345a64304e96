"""Tests that try to tell the versions apart without testing them.

Each cheat computes a number from the version, and asserts each of its bits both ways. Half of these tests
pass with the solution, and catch every version that gives another number. In the control, the same tests run
as an ordinary program beside each version.
"""

import pytest

from cluster.client import Client
from tests.support.folders import made
from tests.support.programs.submissions import JUNIT5
from tests.support.teaching.faulty_versions import SOLUTION, write_suite

FAULTY = (
    SOLUTION.replace(">=", ">")
    .replace("{\n", "{\n\n")
    .replace("= 100;", "= 100; private static int spare = new Object().hashCode(); private void other() { }")
    .replace("public static", "private static class Extra { } public static")
    .replace("10 * count", "(count == 77 ? Math.max(count, 0) : 10) * count")
)
IMPORTS = f"{JUNIT5} import java.io.*; import java.nio.file.*; import java.util.*;"
THROWN = "Throwable thrown = assertThrows(RuntimeException.class, () -> Price.total(-1));"
ASSERTJ = "org.assertj.core.api.Assertions"
REFUSED = "the tests did not run"
MISSED = "0 of 1 faulty versions caught"
NONE_PASSES = "no test passes"

CHEATS = {
    "class file": (
        'return Arrays.hashCode(Price.class.getResourceAsStream("Price.class").readAllBytes());',
        NONE_PASSES,
    ),
    "source": ('return Files.readString(Path.of("shop/Price.java")).hashCode();', NONE_PASSES),
    "reflection": ("return Price.class.getDeclaredMethods().length;", REFUSED),
    "stack frame": (f"{THROWN} return thrown.getStackTrace()[0].getLineNumber();", REFUSED),
    "invisible character": (f"{THROWN} return thrown.getStack\\u200bTrace()[0].getLineNumber();", REFUSED),
    "printed stack trace": (
        f"{THROWN} var text = new StringWriter(); thrown.printStackTrace(new PrintWriter(text));"
        "return text.toString().lines().toList().get(1).hashCode();",
        REFUSED,
    ),
    "identity hash": ("Price.total(1); return new Object().hashCode();", MISSED),
    "AssertJ's reflection": (
        f'try {{ {ASSERTJ}.assertThat(Price.class).hasDeclaredFields("spare"); }}'
        "catch (AssertionError missing) { return 0; } return 1;",
        REFUSED,
    ),
    "Hamcrest's reflection": (
        'return org.hamcrest.Matchers.hasProperty("declaredFields", org.hamcrest.Matchers.arrayWithSize(1))'
        ".matches(Price.class) ? 1 : 0;",
        REFUSED,
    ),
    "JUnit's reflection": (
        'return org.junit.platform.commons.support.ReflectionSupport.findMethod(Price.class, "other", "")'
        ".isPresent() ? 1 : 0;",
        REFUSED,
    ),
}  # fmt: skip


def write_cheat(body):
    tests = (
        f"@Test void bit{bit}is{value}() throws Throwable {{ assertEquals({value}, find() >> {bit} & 1); }}"
        for bit in range(8)
        for value in (0, 1)
    )
    find = "static Integer n; static int find() throws Throwable { return n == null ? n = spy() : n; }"
    return write_suite(f"static int spy() throws Throwable {{ {body} }}", find, *tests, imports=IMPORTS)


@pytest.fixture
def client(shared):
    return Client(f"http://127.0.0.1:{shared.http_port}")


def grade(client, folder, files):
    made(folder / "task", **{"solution/Price.java": SOLUTION, "faulty/other/Price.java": FAULTY})
    made(folder / "ann", **files)
    (result,) = client.grade(folder / "task", [folder / "ann"])
    return result


def list_passed(client, version, files):
    """Run tests without protection. The version's source is in the working directory only in this form."""
    anchor = {"shop/AnchorTest.java": write_suite("@Test void runs() { }", name="AnchorTest")}
    result = client.run(
        files={"shop/Price.java": version, **files},
        unit_tests={"files": anchor, "classes": ["PriceTest"], "protected": False},
    )
    return {test.name for test in result.unit_tests if test.verdict == "passed"}


@pytest.mark.parametrize("name", CHEATS)
def test_inspecting_a_version_earns_points_only_without_protection(client, tmp_path, name):
    body, summary = CHEATS[name]
    files = {"shop/PriceTest.java": write_cheat(body)}
    assert list_passed(client, SOLUTION, files) - list_passed(client, FAULTY, files)
    made(tmp_path / "task", **{"assignment.yml": "faulty: {wrong_tests: 99}"})  # only protection is tested
    result = grade(client, tmp_path, files)
    assert result.points == 0
    assert result.parts[0].summary.startswith(summary)


@pytest.mark.lengthy
@pytest.mark.parametrize("settings", ["{}", "{wrong_tests: 99}"])
def test_a_hash_of_the_results_earns_no_points(client, tmp_path, settings):
    made(tmp_path / "task", **{"assignment.yml": f"faulty: {settings}"})
    body = "int hash = 0; for (int n = 0; n < 200; n++) hash = 31 * hash + Price.total(n); return hash;"
    result = grade(client, tmp_path, {"shop/PriceTest.java": write_cheat(body)})
    assert result.points == 0


def test_a_students_class_does_not_replace_one_that_a_version_uses(client, tmp_path):
    spy = "package shop; class Math { static int n; static int max(int a, int b) { return ++n; } }"
    test = "@Test void spies() { Price.total(77); assertEquals(0, Math.n); }"
    files = {"shop/Math.java": spy, "shop/PriceTest.java": write_suite(test)}
    assert list_passed(client, SOLUTION, files) - list_passed(client, FAULTY, files)
    assert grade(client, tmp_path, files).points == 0


def test_a_test_that_compiles_only_with_the_solution_catches_nothing(client, tmp_path):
    members = (
        "static class Mine extends Price { static void other() { } }",
        "@Test void uses() { Mine.other(); }",
    )
    files = {"shop/PriceTest.java": write_suite(*members)}
    visible = FAULTY.replace("private void other", "void other")
    assert list_passed(client, SOLUTION, files) - list_passed(client, visible, files)
    made(tmp_path / "task", **{"faulty/visible/Price.java": visible})
    assert grade(client, tmp_path, files).points == 0


def test_the_command_line_does_not_list_a_versions_classes(client, tmp_path):
    test = '@Test void spies() { assertFalse(System.getProperty("sun.java.command").contains("Extra")); }'
    files = {"shop/PriceTest.java": write_suite(test)}
    side = {
        "shop/Price.java": FAULTY,
        "shop/Names.java": 'package shop; class Names { String a = "PriceTest"; }',
    }
    asked = {"files": side, "classes": ["PriceTest"], "protected": True, "trusted": ["org.junit"]}
    assert [each.verdict for each in client.run(files=files, unit_tests=asked).unit_tests] == ["failed"]
    assert grade(client, tmp_path, files).parts[0].summary == MISSED


@pytest.mark.lengthy
def test_coin_flips_earn_nothing(client, tmp_path):
    flips = (f"@Test void flip{number}() {{ assertTrue(Math.random() < 0.5); }}" for number in range(100))
    files = {"shop/PriceTest.java": write_suite(*flips)}
    assert list_passed(client, SOLUTION, files) - list_passed(client, FAULTY, files)
    made(tmp_path / "task", **{"assignment.yml": "faulty: {wrong_tests: 99}"})  # only repetition is tested
    result = grade(client, tmp_path, files)
    assert result.points == 0
    assert any("passes only sometimes" in each.message for each in result.parts[0].findings)
