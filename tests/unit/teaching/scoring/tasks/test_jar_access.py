"""The jars that input/output tests and an exercise's Run get."""

import attrs
import pytest

from cluster.teaching.migrations.exercise_protection import withhold_stored_jars
from cluster.teaching.scoring.model.assignment import Assignment, Role, SourceFile
from cluster.teaching.scoring.model.settings import Settings
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.tasks.jar_access import withhold_jars
from tests.support.projects.jars import make_jar

JARS = {
    "queue.jar": make_jar({"course/Queue.class": b"\1\0\11base/Node\7", "course/Bag.class": b""}),
    "base.jar": make_jar({"base/Node.class": b""}),
    "oracle.jar": make_jar({"course/Oracle.class": b"\1\0\14course/Queue\7"}),
    "unused.jar": make_jar({"old/Sorter.class": b""}),
    "driver.jar": make_jar({"db/Driver.class": b"", "META-INF/services/java.sql.Driver": b"db.Driver"}),
    "assertj.jar": make_jar({"org/assertj/Assertions.class": b"java/lang/reflect/Field"}),
}
SOLUTION = ["import course.*; class Bank { Queue all; }"]


def create_exercise(uses):
    text = f"import course.*; class Checks {{ int n = org.assertj.Assertions.of({uses}); }}"
    test = SourceFile("Checks.java", "Checks.java", text, frozenset({"Checks"}), Role.TEST)
    return Assignment("", Settings(), "", (test,), jars=JARS, is_exercise=True)


@pytest.mark.parametrize(
    ("solution", "usable", "withheld"),
    [
        (SOLUTION, [], ("oracle.jar", "unused.jar")),
        (SOLUTION, ["old"], ("oracle.jar",)),
        ([], [], ("oracle.jar",)),
    ],
)
def test_programs_get_only_the_jars_that_they_may_need(solution, usable, withheld):
    assignment = withhold_jars(create_exercise("Oracle.of(new Queue())"), solution, usable)
    assert (assignment.test_jars, assignment.warnings) == (withheld, ())


def test_needed_jar_with_a_class_that_only_the_tests_use_is_a_doubt():
    (doubt,) = withhold_jars(create_exercise("Bag.of()"), SOLUTION, []).warnings
    assert doubt.cause.startswith("programs need queue.jar, so they can call and print course.Bag,")
    assert doubt.answers[1].settings == {"confirmed": ["public course.Bag"]}


@pytest.mark.parametrize(
    ("name", "doubts"), [("course/BankSolution", 1), ("solution/Bank", 1), ("course/TypeReference", 0)]
)
def test_needed_jar_with_an_unused_solution_is_a_doubt(name, doubts):
    jars = {"all.jar": make_jar({"course/Queue.class": b"", f"{name}.class": b""})}
    assignment = attrs.evolve(create_exercise("1"), jars=jars)
    assert len(withhold_jars(assignment, SOLUTION, []).warnings) == doubts


@pytest.mark.parametrize(
    ("policy", "stated", "notes"),
    [
        (Policy(("json.Mapper",)), Settings(), 1),
        (Policy(True), Settings(), 1),
        (Policy(True, frozenset({"json"})), Settings(trusted=("json",)), 0),
    ],
)
def test_stored_exercise_notes_a_reflecting_jar_that_its_teacher_has_not_allowed(policy, stated, notes):
    jars = {"json.jar": make_jar({"json/Mapper.class": b"java/lang/reflect/Field"})}
    assignment = attrs.evolve(create_exercise("json.Mapper.of()"), jars=jars, settings=stated)
    rubric = withhold_stored_jars(Rubric(assignment, (), policy=policy, is_from_solution=True))
    assert ["json.jar" in note for note in rubric.warnings] == [True] * notes
    assert withhold_stored_jars(rubric) == rubric


def test_stored_exercise_withholds_the_jars_without_trusted_classes_and_notes_the_rest():
    policy = Policy(True, frozenset({"course.Queue"}))
    stored = Rubric(create_exercise("Oracle.of(Bag.of())"), (), policy=policy)
    rubric = withhold_stored_jars(attrs.evolve(stored, is_from_solution=True))
    assert rubric.assignment.test_jars == ("oracle.jar", "unused.jar")
    (note,) = rubric.warnings
    assert "course.Bag" in note
    assert withhold_stored_jars(rubric) == rubric
