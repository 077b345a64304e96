"""Results of test methods that differ only in the types of their parameters."""

import pytest

from cluster.source.junit_source import find_tests
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.points import rubric
from cluster.teaching.scoring.points.overloads import check_overloads, match_overloads
from cluster.teaching.scoring.points.responses import ProgramOutcome, UnitResult
from tests.support.folders import made


def run(parameter, verdict, *tags):
    name = f"area({parameter})"
    return UnitResult("Shapes", name, verdict, display_name=name, tags=tags)


def list_verdicts(described, results):
    items = {
        rubric.TestId("Shapes", "area", 1, at): rubric.Item("", name, (), 1, tags=frozenset(tags))
        for at, (name, *tags) in enumerate(described)
    }
    matched = match_overloads(rubric.index_results(results, items), items)
    return [matched[unit].verdict if unit in matched else None for unit in items]


@pytest.mark.parametrize(
    ("others", "verdict"), [([run("Object", "compile_error")], "compile_error"), ([], None)]
)
def test_an_overload_without_its_type_gets_no_result_of_another(others, verdict):
    described = [("area(Circle)",), ("area(Triangle)",)]
    assert list_verdicts(described, [run("Triangle", "passed"), *others]) == [verdict, "passed"]
    described = [("area(Square)",), ("area(Triangle)",)]
    assert list_verdicts(described, [run("Square", "passed"), *others]) == ["passed", verdict]


def test_overloads_that_only_the_sources_show_get_the_results_with_their_tags():
    results = [run("Square", "passed", "points=1"), run("Triangle", "failed", "points=9")]
    assert list_verdicts([("area", "points=9"), ("area", "points=1")], results) == ["failed", "passed"]


def test_indistinguishable_overloads_get_the_results_in_their_order():
    results = [run("Triangle", "failed"), run("Square", "passed")]
    assert list_verdicts([("area",), ("area",)], results) == ["passed", "failed"]


@pytest.mark.parametrize(
    ("declared", "reported"),
    [
        ("", ""),
        ("final Map<K, List<V[]>> map, @As(X.class) @Nullable int n", "Map, int"),
        ("shapes.Shape.Kind kind", "Shape$Kind"),
        ("long[][] a, int b[], Long[] c, String... d", "[[J, [I, Long;, String;"),
        ("List<?>[] a, Line[] b, I c", "List;, [LLine;, I"),
    ],
)
def test_declaration_and_result_have_the_same_signature(declared, reported):
    (test,) = find_tests([f"class Shapes {{ @ParameterizedTest void area({declared}) {{}} }}"])
    assert test.signature == run(reported, "passed").signature


SHAPES = """import org.junit.jupiter.params.*; class Shapes {
    @ParameterizedTest @Tag("points=1") void area(int n) { }
    @ParameterizedTest @Tag("points=9") void area(Triangle each) { }
    @ParameterizedTest @GradedTest(max_score = 2) void area(Square each) { } }"""


def score(tmp_path, baseline, results, *, is_solution):
    assignment = read_assignment(made(tmp_path, **{"Shapes.java": SHAPES}))
    built = rubric.build_items(assignment, ProgramOutcome("ok", unit_tests=baseline), is_solution=is_solution)
    items = {item.unit: item for item in built}
    matched = match_overloads(rubric.index_results(results, items), items)
    return {item.points: matched[unit].verdict for unit, item in items.items()}


def test_overloads_keep_their_points_without_a_solution(tmp_path):
    empty = (run("Object", "compile_error"), run("int", "compile_error", "points=1"))
    results = [
        run("Square", "passed"),
        run("Triangle", "failed", "points=9"),
        run("int", "error", "points=1"),
    ]
    assert score(tmp_path, empty, results, is_solution=False) == {2: "passed", 9: "failed", 1: "error"}


def test_overloads_with_one_display_name_keep_their_results_and_annotations(tmp_path):
    def name(*results):
        return tuple(UnitResult("Shapes", each.name, each.verdict, "area") for each in results)

    solution = name(run("Square", "passed"), run("Triangle", "passed"))
    solution += (run("int", "passed", "points=4"),)
    results = name(run("Square", "passed"), run("Object", "compile_error"), run("int", "failed"))
    assert score(tmp_path, solution, results, is_solution=True) == {
        2: "passed",
        0: "compile_error",
        4: "failed",
    }


def test_overloads_with_the_same_simple_names_get_a_warning(tmp_path):
    twins = SHAPES.replace("Triangle each", "Triangle.Builder each").replace("Square ", "Square.Builder ")
    for text, warnings in (SHAPES, 0), (twins, 1):
        assignment = read_assignment(made(tmp_path / str(warnings), **{"Shapes.java": text}))
        assert len([*check_overloads(rubric.build_items(assignment, None, is_solution=False))]) == warnings
