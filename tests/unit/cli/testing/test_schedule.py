"""Which classes and methods `javacluster test` runs."""

import pytest

from cluster.api.schemas import CLASSES_MAX
from cluster.cli.testing.schedule import Schedule
from cluster.java.unit_tests.results import TESTS_MAX
from cluster.projects.selection import NameFilter
from cluster.projects.settings import BuildSettings
from cluster.source.deselection import list_tagged_tests
from tests.support.clients.unit_test_results import make_result

SOURCES = {
    "CalcTest.java": """package app; class CalcTest {
        @Test void adds() {}
        @Test @Tag("slow") void addsMany() {}
        @Test void divides() { prepares(); }
        @Test void prepares() {}
        @Nested class Zero { @Test void fails() {} }
        static class Apart { @Test void alone() {} }
    }""",
    "Base.java": "package app; abstract class Base { @Test void inherited() {} }",
    "ListTest.java": "package app; class ListTest extends Base { @Test void own() {} }",
    "Checks.java": "package other; class Checks { @Test void adds() {} }",
    "JarTest.java": "package other; class JarTest extends some.jar.Contract {}",
    "All.java": "@RunWith(Suite.class) @Suite.SuiteClasses({CalcTest.class}) public class All {}",
}


def plan(*patterns, files=SOURCES, **build):
    settings = BuildSettings(**build)
    return Schedule(SOURCES, files, settings.without_names() if patterns else settings, patterns)


def test_all_classes_run_except_abstract_ones_and_suites_that_would_repeat_them():
    assert plan().classes == {
        "app.CalcTest": 5,
        "app.CalcTest$Apart": 1,
        "app.ListTest": 2,
        "other.Checks": 1,
        "other.JarTest": 0,
    }
    assert plan().deselect() == SOURCES
    assert plan(files=["All.java"]).classes == {"All": 0}


@pytest.mark.parametrize(
    ("pattern", "classes"),
    [
        ("CalcTest", {"app.CalcTest": 5, "app.CalcTest$Apart": 1}),
        ("app.CalcTest#adds", {"app.CalcTest": 1}),
        ("CalcTest.adds()", {"app.CalcTest": 1}),
        ("ListTest.java", {"app.ListTest": 2}),
        ("adds", {"app.CalcTest": 1, "other.Checks": 1}),
        ("#add*", {"app.CalcTest": 2, "other.Checks": 1}),
        ("CalcTest$Zero", {"app.CalcTest": 1}),
        ("inherited", {"app.ListTest": 1}),
        ("other", {"other.Checks": 1, "other.JarTest": 0}),
        ("Calc", {}),
        ("[", {}),
    ],
)
def test_pattern_selects_whole_parts_of_a_name(pattern, classes):
    assert plan(pattern).classes == classes


def list_tests(chosen, test_class):
    return [test.method for test in list_tagged_tests(chosen.deselect()) if test.test_class == test_class]


def test_unselected_tests_become_plain_methods():
    assert list_tests(plan("divides"), "app.CalcTest") == ["divides"]
    assert "void prepares() {}" in plan("divides").deselect()["CalcTest.java"]
    assert not plan("divides").includes(make_result(name="prepares()"))
    assert list_tests(plan("own"), "app.ListTest") == ["own"]


def test_failure_of_a_whole_class_counts_for_every_selection():
    assert plan("adds").includes(make_result(name="", verdict="error"))


def test_excluded_tag_keeps_a_test_from_running():
    excluding = plan(tags=("!(slow)",))
    assert [test.method for test in excluding.list_excluded()] == ["addsMany"]
    assert "addsMany" not in list_tests(excluding, "app.CalcTest")


def test_results_decide_for_tests_that_no_source_shows():
    including = plan(tags=("slow",))
    assert including.classes == {"app.CalcTest": 1, "other.JarTest": 0}
    assert including.includes(make_result("other.JarTest", tags=("slow",)))
    assert not including.includes(make_result("other.JarTest"))


def test_names_of_the_build_apply_unless_the_command_names_tests():
    names = NameFilter("surefire", ("**/*Test.java",))
    assert "other.Checks" not in plan(default_filter=names).classes
    assert plan("Checks", default_filter=names).classes == {"other.Checks": 1}


@pytest.mark.exhaustive
@pytest.mark.parametrize(("count", "requests"), [(3, 3), (95, 10), (2400, 2400 // CLASSES_MAX)])
def test_each_class_is_in_one_of_a_few_requests(count, requests):
    sources = {f"T{at}.java": f"class T{at} {{ @Test void t() {{}} }}" for at in range(count)}
    many = Schedule(sources, sources, BuildSettings())
    batches = many.split_batches(10)
    assert len(batches) == requests
    assert [name for batch in batches for name in batch] == list(many.classes)


@pytest.mark.parametrize(
    ("tests", "wanted", "sizes"), [(2, 1, [12]), (2, 3, [4, 4, 4]), (TESTS_MAX // 10, 1, [10, 2])]
)
def test_wanted_number_of_requests_applies_if_each_result_has_room_for_its_tests(tests, wanted, sizes):
    many = plan()
    many.classes = {f"T{at}": tests for at in range(12)}
    assert list(map(len, many.split_batches(wanted))) == sizes


def test_class_with_selected_tests_is_missing_until_it_has_any_result():
    planned = plan()
    assert planned.list_missing() == ["app.CalcTest", "app.ListTest", "other.Checks"]
    planned.includes(make_result("app.CalcTest$Zero", "fails()"))
    planned.includes(make_result("other.Checks", "", "error"))
    assert planned.list_missing() == ["app.ListTest"]


def test_tests_that_a_suite_runs_count_although_the_build_names_only_the_suite():
    planned = plan(filters=(NameFilter("surefire", ("All",)),), tags=("!(slow)",))
    assert planned.classes == {"All": 0}
    assert planned.includes(make_result("app.CalcTest", "adds()"))
    assert not planned.includes(make_result("app.CalcTest", "addsMany()", tags=("slow",)))
    assert "CalcTest.adds" not in map(str, planned.list_excluded())
