"""Which forbidden uses are the starter code's, and which the student's."""

from __future__ import annotations

from types import SimpleNamespace

from msgspec.structs import replace

from cluster.teaching.scoring.model.assignment import Role, SourceFile
from cluster.teaching.scoring.points.responses import Reason
from cluster.teaching.scoring.tasks.starter_code import StarterCode
from cluster.wire.jobs import OTHER_PLACES_MAX, SourceLine

GIVEN = """class Bank {
    void save() {
        Class.forName("Bank");
    }
    int pay() {
        return 0;
    }
}"""
SOURCE = SourceFile("Bank.java", "Bank.java", GIVEN, frozenset({"Bank"}), Role.STUDENT)
STARTER = StarterCode(SimpleNamespace(select=lambda *_roles: [SOURCE]))


def use(*lines, kind="api"):
    return Reason(
        kind, "Bank.java", lines[0], "forName", others=tuple(SourceLine("Bank.java", at) for at in lines[1:])
    )


def mark(text, reason):
    (marked,) = STARTER.mark({"Bank.java": text}, [reason])
    return marked.is_starter, marked.line


def test_use_in_an_unchanged_method_of_a_changed_file_is_the_starters():
    assert mark("\n" + GIVEN.replace("0", "1"), use(4)) == (True, 4)


def test_use_in_a_file_with_more_lines_than_a_class_file_numbers_is_the_students():
    assert mark(GIVEN + "\n" * 66_000, use(3)) == (False, 3)


def test_allowed_use_in_a_submission_with_compile_errors_is_the_students():
    reasons = [use(3), replace(use(3), allowed=True)]
    marked = STARTER.mark({"Bank.java": GIVEN}, reasons, has_errors=True)
    assert [each.is_starter for each in marked] == [True, False]


def test_use_in_a_changed_method_is_the_students():
    assert mark(GIVEN.replace('"Bank"', '"BankTest"'), use(3)) == (False, 3)


def test_students_use_does_not_hide_behind_the_starters():
    copied = GIVEN.replace("return 0;", 'Class.forName("Bank"); return 0;')
    assert mark(copied, use(3, 6)) == (False, 6)
    assert mark(GIVEN, use(*[3] * (OTHER_PLACES_MAX + 1))) == (False, 3)


def test_line_that_also_has_the_students_code_is_the_students():
    assert mark(GIVEN.replace("\n", " ").replace("0", "1"), use(1)) == (False, 1)


def test_hiding_is_never_the_starters():
    assert mark(GIVEN, use(3, kind="hides")) == (False, 3)
