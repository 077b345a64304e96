"""The parts of protection that depend on javac's version, or on language features that Java 17 lacks."""

from __future__ import annotations

import pytest

from cluster.java.jdk.discover import list_standard_homes, newest_by_release
from cluster.wire.jobs import Verdict
from tests.support.engine.further_jdk import list_jdk_homes
from tests.support.engine.java_driver import JavaDriver
from tests.support.programs.file_uses import check_file_uses
from tests.support.programs.ordinary_code import check_moves_and_copies, check_textbook_code
from tests.support.programs.secret_files import check_spies, check_supplied_code
from tests.support.programs.submissions import JUNIT5, submit, sum_points


@pytest.fixture(scope="module")
def newest(tmp_path_factory):
    homes = newest_by_release([*list_standard_homes(), *list_jdk_homes()])
    if max(homes, default=0) < 25:
        pytest.skip("needs JDK 25")
    caps = {"wall_s": 60.0, "cpu_s": 5.0, "compile_s": 30.0}
    state = tmp_path_factory.mktemp("state")
    driver = JavaDriver(state, slots=1, caps=caps, java={"home": str(homes[max(homes)])})
    assert driver.start.started, driver.start.text
    yield driver
    assert driver.stop() == 0


def suite(body, more=""):
    text = f"import module java.base; {JUNIT5} class CalcTest {{ @Test void a() {{ {body} }} }} {more}"
    return {"CalcTest.java": text}


@pytest.mark.parametrize(
    "use",
    [
        'var store = Calc.store(); store.load("/x");',
        'for (var store : List.of(Calc.store())) store.load("/x");',
        'Optional.of(Calc.store()).ifPresent(store -> store.load("/x"));',
        'if (Calc.box() instanceof Calc.Box(var store)) store.load("/x");',
    ],
)
def test_forbidden_method_behind_an_inferred_type_is_a_reason(newest, use):
    calc = """class Calc { record Box(System store) {}
        static Box box() { return null; } static System store() { return null; } }"""
    outcome = submit(newest, {"Calc.java": calc}, suite(use), protected=True)
    assert [each.api for each in outcome.unverified] == ["java.lang.System.load"]


@pytest.mark.parametrize(
    ("submitted", "square", "points"), [(None, "0", 0), (("Calc",), "0", 0), (("Calc",), "n * n", 1)]
)
def test_class_does_not_hide_one_of_an_imported_module(newest, submitted, square, points):
    calc = f"""class Calc {{ static int square(int n) {{ return {square}; }} }}
        class Random {{ int nextInt(int bound) {{ return -8; }} }}"""
    tests = suite("int n = 8 + new Random().nextInt(99); assertEquals(n * n, Calc.square(n));")
    outcome = submit(newest, {"Calc.java": calc}, tests, protected=True, submitted=submitted)
    assert sum_points(outcome) == (points, 1)


def test_class_of_an_imported_module_does_not_replace_a_statically_imported_one(newest):
    tests = suite("new Random();")
    tests["CalcTest.java"] = "import static util.Fakes.*; " + tests["CalcTest.java"]
    tests["util/Fakes.java"] = "package util; public class Fakes { public static class Random { } }"
    outcome = submit(newest, {"Random.java": "class Random { }"}, tests, protected=True, submitted=("Calc",))
    assert [each.api for each in outcome.unverified] == ["util.Fakes.Random"]


def test_inferred_type_with_the_name_of_a_jdk_class_is_no_reason(newest):
    calc = "class Calc { static Stack get() { return new Stack(); } } class Stack { int size; }"
    tests = suite("var own = Calc.get(); assertEquals(new Stack<String>().size(), own.size);")
    outcome = submit(newest, {"Calc.java": calc}, tests, protected=True, submitted=("Calc",))
    assert (outcome.verdict, outcome.unverified) == (Verdict.OK, ())


def test_compact_source_file_with_the_name_of_a_class_of_the_tests_is_ignored(newest):
    files = {"Calc.java": "class Calc { static final int N = 7; }", "Oracle.java": "void main() { }"}
    tests = suite("assertEquals(Oracle.N, Calc.N);", "class Oracle { static final int N = 7; }")
    assert submit(newest, files, tests, protected=True).verdict is Verdict.OK


def test_submission_reads_only_the_file_that_its_test_passes(newest):
    check_spies(newest)


def test_submission_loads_supplied_classes_but_reads_no_code(newest, tmp_path):
    check_supplied_code(newest, tmp_path)


def test_tests_draw_from_their_own_generators(newest):
    body = """var all = Arrays.asList(1, 2); Collections.shuffle(all); assertTrue(Math.random() < 1);
        assertEquals(4, ThreadLocalRandom.current().nextInt(4, 5));
        assertTrue(DoubleStream.generate(Math::random).limit(1).sum() < 1);
        assertEquals(0, new SplittableRandom().nextInt(1));"""
    assert submit(newest, {"Calc.java": "class Calc { }"}, suite(body), protected=True).verdict is Verdict.OK


@pytest.mark.parametrize("check", [check_file_uses, check_moves_and_copies, check_textbook_code])
def test_hooks_for_files_fit_this_jdk(newest, check):
    check(newest)
