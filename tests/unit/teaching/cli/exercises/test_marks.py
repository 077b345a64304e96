"""`exercises mark` and `exercises release`, and the names in teachers' links."""

import attrs
from msgspec.structs import replace

from cluster.teaching.api.exercises import StudentGrade
from cluster.teaching.cli.exercises.tables import format_points
from tests.support.teaching.exercise_world import describe_publication


def test_marks_need_a_confirmation_to_be_replaced_and_reach_the_student_with_the_release(teacher):
    world, rubric = teacher.world, teacher.version.rubric
    settings = replace(rubric.assignment.settings, manual={"Good design": 3.0})
    rubric = attrs.evolve(rubric, assignment=attrs.evolve(rubric.assignment, settings=settings))
    world.call(
        "POST",
        "/v1/exercises",
        "ann",
        describe_publication(version=attrs.evolve(teacher.version, rubric=rubric)),
    )
    for credential in (world.first, world.second):
        teacher.submit(credential, 1)
    mark = ("exercises", "mark", "twice", "--student", "s1")
    assert "grade: 3.5/5" in teacher.command(*mark, "--author", "Kim", "Good design=2,5").output
    assert "Kim has saved Good design=2.5" in teacher.command(*mark, "Good design=3", status=78).output
    assert "Design=17.5" in teacher.command(*mark, "Good design", status=None).output
    teacher.command(*mark, "--replace", "Good design=3")
    assert "unmarked: Good design" in teacher.command("exercises", "students", "twice").output
    assert world.call("GET", "/v1/student", world.first)[1]["grade"] is None
    assert "1 student will get no grade" in teacher.command("exercises", "release", "twice").output


def use_parts(teacher, **parts):
    rubric = teacher.version.rubric
    assignment = attrs.evolve(rubric.assignment, settings=replace(rubric.assignment.settings, manual=parts))
    teacher.version = attrs.evolve(teacher.version, rubric=attrs.evolve(rubric, assignment=assignment))


def test_publish_follows_a_new_spelling_and_asks_about_any_other_marked_part(teacher, tmp_path):
    (tmp_path / "twice").mkdir()

    def publish(*options, answers=None, status=0, **parts):
        use_parts(teacher, **parts)
        ran = teacher.command("publish", "twice", *options, answers=answers, status=status)
        return ran.output if status else teacher.list_students()[0].marks

    publish(Stlye=3.0, Design=2.0)
    teacher.submit(teacher.world.first, 1)
    teacher.command("exercises", "mark", "twice", "--student", "s1", "Stlye=3", "Design=1")
    assert publish(Style=3.0, Design=2.0) == {"Style": 3, "Design": 1}
    assert "--part Style=Layout" in publish("--yes", status=78, Layout=3.0, Design=2.0)
    assert publish("--dry-run", Layout=3.0, Design=2.0) == {"Style": 3, "Design": 1}
    publish("--part", "Style=Typo", status=2, Layout=3.0, Design=2.0)
    assert publish("--part", "Style=Layout", Layout=3.0, Design=2.0) == {"Layout": 3, "Design": 1}
    teacher.use_terminal()
    assert publish(answers="2\n", Tests=3.0, Form=3.0, Design=2.0) == {"Form": 3, "Design": 1}
    use_parts(teacher, Design=2.0)
    assert teacher.command("publish", "twice", answers="n\n", status=None).exit_code
    assert teacher.list_students()[0].marks == {"Form": 3, "Design": 1}
    assert publish(answers="y\n", Design=2.0) == {"Design": 1}


def test_provisional_points_as_in_the_preview_of_a_regrade_say_that_they_are_unmarked():
    assert format_points(StudentGrade(4, 10, 1, unmarked=("Design",))) == "4/10 (unmarked)"


def test_a_link_carries_the_name_of_its_holder(teacher):
    link = teacher.command("exercises", "open", "twice", "--name", "Zoë Kim").stdout.strip()
    assert teacher.world.call("GET", "/v1/teacher", link.partition("#")[2])[1]["name"] == "Zoë Kim"
