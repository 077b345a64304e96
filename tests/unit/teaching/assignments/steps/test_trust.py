"""The settings of protection that are inferred from an assignment's own files."""

import attrs
import pytest
from msgspec.structs import replace

from cluster.errors import ConfigError
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.assignments.steps.trust import protect
from cluster.teaching.migrations.exercise_protection import protect_stored
from cluster.teaching.scoring.model.doubts import apply_answers, list_doubts
from cluster.teaching.scoring.points.protection import Policy, create_policy
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.trusted_classes import list_guarded, list_handed
from tests.support.folders import made

TEST = "class CalcTest { @org.junit.jupiter.api.Test void a() { Calc.of(new Money(), Rows.due()); } }"
PLAIN = {
    "CalcTest.java": TEST,
    "Rows.java": "class Rows { static int due() { return 7; } }",
    "Money.java": "class Money { Coin coin; }",
    "Coin.java": "class Coin { }",
    "Util.java": "class Util { }",
    "Demo.java": "class Demo { int due = Rows.due(); }",
    "CalcSolution.java": "class CalcSolution { }",
}
SOLUTION = {"solution/Calc.java": "class Calc { Money sum; }"}
UNMARKED = {
    "Checks.java": TEST.replace("CalcTest", "Checks").replace("Calc.of", "new Calc().of"),
    "Calc.java": "class Calc { }",
    **{name: PLAIN[name] for name in ("Rows.java", "Money.java", "Coin.java")},
}
PROJECT = {
    "pom.xml": "<project/>",
    "src/test/java/CalcTest.java": TEST,
    "src/main/resources/sizes.txt": "3",
    "src/main/java/Calc.java": "class Calc { }",
    **{
        f"src/main/java/{name}": PLAIN[name] for name in ("Rows.java", "Money.java", "Coin.java", "Util.java")
    },
}


def read(folder, files, settings="", shown=None):
    assignment = read_assignment(made(folder, **files, **{"assignment.yml": settings}))
    return assignment if shown is None else assignment.as_exercise(shown)


def list_causes(assignment):
    return [doubt.cause for doubt in list_doubts(assignment.warnings, assignment.settings)]


@pytest.mark.parametrize(
    ("settings", "shown", "trusted"),
    [
        ("", None, "Coin Money Util"),
        ("trusted: [Demo]", None, "Coin Demo Money Rows Util"),
        ("", (), "Coin Money"),
        ("", ("Util.java", "Rows.java"), "Coin Money Rows Util"),
        ("unprotected: true", None, ""),
    ],
)
def test_solution_and_harmless_known_classes_decide_the_trust(tmp_path, settings, shown, trusted):
    assert [*protect(read(tmp_path, PLAIN | SOLUTION, settings, shown)).settings.trusted] == trusted.split()


@pytest.mark.parametrize("solution", [{}, SOLUTION])
@pytest.mark.parametrize("shown", [None, ()])
def test_students_may_call_a_class_of_their_project_that_only_the_tests_use(tmp_path, solution, shown):
    assignment = protect(read(tmp_path, PROJECT | solution, shown=shown))
    assert ("Rows" in assignment.settings.trusted, list_causes(assignment)) == (True, [])


@pytest.mark.parametrize(
    ("field", "code", "guarded"),
    [
        ("static int rate = 2", "assertEquals((1 + Money.rate) * 7, Calc.of(7));", 1),
        ("static final int rate = 2", "assertEquals(7 * Money.rate, Calc.of(7));", 0),
        ("static final int[] ALL = {2}", "assertEquals(7 * Money.ALL[0], Calc.of(7));", 1),
        ("static final List<Long> ALL = List.of(2L)", "assertEquals(Money.ALL.get(0), Calc.of(7));", 0),
        ("static int rate = 2", "Money.rate = 3; assertEquals(7 * Money.rate, Calc.of(7));", 0),
        ("static int rate", "Calc.raise(); assertEquals(1, Money.rate); assertEquals(Money.rate, 1);", 0),
    ],
)
@pytest.mark.parametrize("shown", [None, ()])
def test_expected_value_in_a_variable_of_a_trusted_class_is_guarded_without_a_solution(
    tmp_path, field, code, guarded, shown
):
    test = f"class CalcTest {{ @org.junit.jupiter.api.Test void a() {{ {code} }} }}"
    files = {"CalcTest.java": test, "Money.java": f"class Money {{ {field}; }}"}
    settings = "provided_files: [Money.java]"
    assignment = protect(read(tmp_path, files, settings, shown))
    assert (create_policy(assignment, ()).allowed, list_causes(assignment)) == (
        ("Money.class",) * guarded,
        [],
    )


def test_without_a_solution_each_given_class_is_trusted_unless_it_is_named_like_one(tmp_path):
    assignment = read(tmp_path, PLAIN, "provided_files: ['*.java']")
    assert protect(assignment).settings.trusted == ("Coin", "Demo", "Money", "Rows", "Util")


def test_helper_of_unit_tests_is_not_trusted_for_its_main_method(tmp_path):
    rows = "class Rows { static int due() { return 7; } public static void main(String[] words) { } }"
    files = {name: text for name, text in PROJECT.items() if "Rows" not in name}
    files |= {"src/test/java/Rows.java": rows, "1.in": "", "1.out": "1"}
    assert "Rows" not in protect(read(tmp_path, files, shown=())).settings.trusted


@pytest.mark.parametrize(
    ("caller", "copies", "handed"),
    [
        ("Rows.due()", [PLAIN["Rows.java"]], {"Rows"}),
        ("Rows.due()", ["class Rows { }"], set()),
        ("Rows.due()", [], set()),
        ("7", [PLAIN["Rows.java"]], set()),
        ("new Demo().due", [PLAIN["Demo.java"]], set()),
        ("new Demo().due", [PLAIN["Demo.java"], PLAIN["Rows.java"]], {"Demo", "Rows"}),
    ],
)
def test_unchanged_copy_shows_that_a_student_was_handed_a_helper(tmp_path, caller, copies, handed):
    assignment = protect(read(tmp_path, PLAIN | SOLUTION))
    assert list_handed(assignment, [f"class Calc {{ int due = {caller}; }}", *copies]) == handed


@pytest.mark.parametrize("solution", ['String text = "Rows";', "class Rows { } Rows rows;"])
def test_namesake_in_the_solution_trusts_no_helper(tmp_path, solution):
    files = PLAIN | {"solution/Calc.java": f"class Calc {{ {solution} }}"}
    assert "Rows" not in protect(read(tmp_path, files)).settings.trusted


def test_trusted_package_with_a_helper_is_refused(tmp_path):
    files = PLAIN | SOLUTION | {"ref/Oracle.java": "package ref; class Oracle { }"}
    with pytest.raises(ConfigError, match="name each class"):
        protect(read(tmp_path, files, "trusted: [ref]"))


@pytest.mark.parametrize(
    ("files", "shown", "cause"),
    [
        (
            PLAIN | SOLUTION | {"Coin.java": "class Coin { { o.getDeclaredFields(); } }"},
            None,
            "students need",
        ),
        (
            PLAIN | SOLUTION | {"Coin.java": "class Coin { { e.printStackTrace(out); } }"},
            None,
            "students need",
        ),
        (PLAIN | SOLUTION | {"CalcSolution.java": "class CalcSolution extends Calc { }"}, None, "extends a"),
        (UNMARKED, (), "take values from it"),
    ],
)
def test_first_answer_ends_the_doubt_about_a_class(tmp_path, files, shown, cause):
    assignment = read(tmp_path, files, shown=shown)
    (doubt,) = protect(assignment).warnings
    assert cause in doubt.cause
    settings = "\n".join(
        f"{key}: {value}" for key, value in apply_answers(assignment.settings, doubt.answers[:1]).items()
    )
    assert list_causes(protect(read(tmp_path, files, settings, shown))) == []


def test_reflecting_class_that_students_do_not_need_is_a_helper_without_a_doubt(tmp_path):
    files = PLAIN | SOLUTION | {"Util.java": "class Util { { o.getDeclaredFields(); } }"}
    assignment = protect(read(tmp_path, files))
    assert (assignment.settings.trusted, list_causes(assignment)) == (("Coin", "Money"), [])


@pytest.mark.parametrize(
    ("shown", "trusted", "notes"),
    [(("Money.java", "Coin.java"), {"Coin", "Money"}, 0), (("Rows.java",), {"Rows"}, 1)],
)
def test_stored_version_trusts_the_classes_that_students_see(tmp_path, shown, trusted, notes):
    assignment = attrs.evolve(
        read(tmp_path, PLAIN | {"solution/Calc.java": "class Calc { }"}, shown=shown), solution=()
    )
    assignment = attrs.evolve(assignment, settings=replace(assignment.settings, protected=True))
    unprotected = Rubric(assignment, ())
    rubric = protect_stored(attrs.evolve(unprotected, policy=Policy(True)))
    assert (rubric.policy.trusted, len(rubric.warnings)) == (trusted, notes)
    assert (protect_stored(rubric), protect_stored(unprotected)) == (rubric, unprotected)


@pytest.mark.parametrize("strict", [False, True])
@pytest.mark.parametrize(
    ("had_solution", "allowed", "notes"), [(False, ("OpReference.class",), 0), (True, (), 1)]
)
def test_stored_version_gets_its_guard_or_a_note(tmp_path, strict, had_solution, allowed, notes):
    files = {
        "Op.java": "interface Op { }",
        "CalcTest.java": TEST + " class OpReference implements Op { }",
    }
    assignment = read(tmp_path, files, "trusted: [Op]", ())
    assignment = attrs.evolve(assignment, settings=replace(assignment.settings, strict=strict))
    stored = Rubric(assignment, (), policy=Policy(True), is_from_solution=had_solution)
    rubric = protect_stored(stored)
    assert (rubric.policy.allowed, len(rubric.warnings)) == (allowed, notes)
    assert all("OpReference" in note for note in rubric.warnings)
    assert protect_stored(rubric) is rubric


def test_stored_version_has_a_note_about_each_class_that_its_solution_may_have_resembled(tmp_path):
    files = {
        "Op.java": "interface Op { int of(); }",
        "CalcTest.java": TEST + " class Other implements Op { }",
    }
    assignment = read(tmp_path, files, shown=("Op.java",))
    (note,) = protect_stored(Rubric(assignment, (), policy=Policy(True), is_from_solution=True)).warnings
    assert "Other" in note


@pytest.mark.parametrize(
    ("helper", "nested", "guarded"),
    [
        ("class Other implements Op { }", "", ["Other"]),
        ("class Other extends Base { } class Base implements Op { }", "", ["Base", "Other"]),
        ("", "class Reference implements Op { }", ["CalcTest.Reference"]),
        ("", "class Half implements Op { }", []),
        ("class FakeOp implements Op { }", "", []),
        ("class ReferenceOrder implements Comparator<Op> { }", "", []),
    ],
)
def test_helper_that_could_do_the_students_work_is_guarded(tmp_path, helper, nested, guarded):
    solution = "class Calc implements Op { }"
    files = {"Op.java": "interface Op { }", "solution/Calc.java": solution}
    files["CalcTest.java"] = (
        f"class CalcTest {{ {nested} @org.junit.jupiter.api.Test void a() {{ }} }} {helper}"
    )
    assert list_guarded(protect(read(tmp_path, files, shown=())), [solution]) == guarded
