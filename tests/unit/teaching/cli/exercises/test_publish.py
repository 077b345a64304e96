"""`publish` over an exercise that has attempts, and into a course."""

import attrs
import pytest

from cluster.teaching.exercise_server.store import courses, exercises
from cluster.teaching.scoring.published.version import PublicFile
from tests.support.teaching.exercise_world import build_version


def publish(teacher, *options, **keywords):
    return teacher.command("publish", ".", "--name", "twice", *options, **keywords)


def test_correction_names_the_outdated_attempts_without_a_question(teacher):
    teacher.submit(teacher.world.first, passed=2)
    teacher.use_terminal()
    teacher.version = build_version(secret_output=b"corrected")
    ran = publish(teacher)
    assert "has graded 1 attempt, whose points stay until you run `javacluster" in ran.stderr
    assert "or use Regrade on the teacher's page" in ran.stderr
    assert ran.stdout.splitlines()[-1] == teacher.link


@pytest.mark.parametrize(
    ("version", "difference"),
    [
        (build_version(title="Bank"), "its title is `Twice`, not `Bank`"),
        (
            attrs.evolve(build_version(), files=(PublicFile("Bank.java", b"", locked=False),)),
            "no longer edit Main.java; students now edit Bank.java",
        ),
    ],
)
def test_another_task_replaces_one_with_attempts_only_after_confirmation(teacher, version, difference):
    teacher.submit(teacher.world.first, passed=2)
    teacher.use_terminal()
    teacher.version = version
    assert difference in publish(teacher, answers="n\n", status=1).stderr
    assert teacher.exercises.find("twice").version == 1
    assert "version 2" in publish(teacher, "--yes").stdout


def test_another_task_needs_yes_without_a_terminal(teacher):
    teacher.submit(teacher.world.first, passed=2)
    teacher.version = build_version(title="Bank")
    assert "pass --yes" in publish(teacher, status=78).stderr
    assert teacher.exercises.find("twice").version == 1
    assert "version 2" in publish(teacher, "--yes").stdout


def test_another_task_for_students_without_attempts_gets_a_warning_and_no_question(teacher):
    teacher.use_terminal()
    teacher.version = build_version(title="Bank")
    assert "twice has 2 students, and seems to be another task" in publish(teacher).stderr


def test_corrected_statement_needs_no_regrade(teacher):
    teacher.submit(teacher.world.first, passed=2)
    for statement in ("# Twice", "# Corrected"):
        teacher.version = build_version(statement)
        assert publish(teacher).stderr == ""


def test_another_courses_task_of_the_same_name_replaces_nothing(teacher):
    publish(teacher, "--course", "winter")
    teacher.version = build_version(title="Bank")
    ran = publish(teacher, "--course", "summer")
    assert "Only summer gets version 3: winter keeps version 2" in ran.stderr
    assert "Their titles differ" in ran.stderr
    assert "course winter: the same rules; version 2" in ran.stdout
    teacher.version = build_version()
    assert "twice in summer has 0 students, and seems to be another task" in publish(teacher).stderr


def test_dry_run_reports_the_changed_grades_and_publishes_nothing(teacher):
    teacher.submit(teacher.world.first, passed=2)
    late = ("--deadline", "1960-01-15 10:00 Z", "--late-until", "2120-01-15 10:00 Z", "--late-penalty", "50%")
    ran = publish(teacher, *late, "--dry-run")
    assert "Would publish version 2 of twice; 1 grade would change\n  s1: 2/2 to 1/2" in ran.stderr
    assert teacher.exercises.find("twice").version == 1
    assert "Published version 2 of twice; 1 grade changed\n  s1: 2/2 to 1/2" in publish(teacher, *late).stderr


def test_name_that_differs_only_in_letter_case_gets_a_warning(teacher):
    assert "Twice is a new exercise beside twice" in teacher.command("publish", ".", "--name", "Twice").stderr


def test_rules_for_a_new_course_leave_those_of_other_students(teacher):
    rules, course, _link = publish(teacher, "--course", "winter", "--attempts", "3").stdout.splitlines()[-3:]
    assert ("any number of attempts" in rules, "course winter: 3 attempt" in course) == (True, True)


def test_course_of_a_platform_gets_a_version_of_its_own(teacher):
    database = teacher.world.gateway.store.database
    with database.transaction():
        record = exercises.find(database.engine.execute, teacher.world.exercise["id"])
        for title in ("Java 1", "Java 2"):
            courses.register(database.engine.execute, record, "https://lms.test", title, title)
    assert (
        "Only Java 2 gets version 2: Java 1 keeps version 1" in publish(teacher, "--course", "Java 2").stderr
    )
    assert len(teacher.courses.list()) == 2
