"""The stored form of files' reasons and of `is_exercise`, which release 0.11.0 reads and writes too."""

import msgspec
import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.model.assignment import (
    Assignment,
    Case,
    DataFile,
    Environment,
    FileRole,
    Role,
    SourceFile,
)
from cluster.teaching.scoring.model.file_reasons import DISPLAYED, FileReason
from cluster.teaching.scoring.model.settings import JavaSettings, Settings
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.rubric import Rubric, build_items
from cluster.teaching.scoring.published.codec import Codec
from cluster.teaching.scoring.published.stored_names import STORED_CLASSES
from cluster.teaching.scoring.published.version import create_version, decode_version, encode_version
from cluster.teaching.scoring.tasks.requests import Requests
from cluster.teaching.scoring.tasks.visible_part import find_given
from tests.support.folders import made

STORED_VALUES = {
    "NONE": "",
    "IN_SETTINGS": "assignment.yml",
    "IN_TEST_FOLDER": "in the folder of the tests",
    "TEST_UTILITY": "a test utility",
    "STARTER_TEST": "students write their tests in it",
    "ONLY_TESTS_WRITTEN": "students write only tests",
    "INTERFACE": "an interface",
    "TESTED_BY": "{} tests it",
    "BY_SUBMISSIONS": "the submissions show whether students write it",
    "CHANGED_BY_SOLUTION": "the solution has another version",
    "UNCHANGED_BY_SOLUTION": "the solution leaves it unchanged",
    "NOT_IN_SOLUTION": "the solution does not have it",
    "USED_BY_SOLUTION": "the solution uses it",
    "STARTED_BY_SOLUTION": "the solution's run starts it",
    "STARTER_CODE": "nothing shows that it is complete",
    "SUPPORTS_TESTS": "the tests of other classes use it",
    "HAS_TEST_VALUES": "it may have the tests' values",
    "UNTESTED": "no test relies on it",
    "PROJECT_INTERFACE": "an interface of a project",
    "REFERENCE": "a reference solution",
    "ONLY_HIDDEN": "the solution needs it only in hidden tests",
    "ONLY_HIDDEN_CASES": "the solution needs it only in hidden input/output tests",
    "LEFT_OUT": "`leave_out`",
    "NOT_IN_FILES": "not in `files`",
    "DOCUMENT": "a document or build file",
    "UNNAMED": "nothing names it",
    "UNNEEDED": "no test needs it",
    "NO_CLASS": "declares no class",
    "BUILD_OUTPUT": "build output",
    "IN_RESERVED_FOLDER": "in a folder `{}`",
    "SOURCE_BACKUP": "a backup of a source",
    "INVALID_PATH": "its name has `:` or a control character, or is too long",
    "UNLISTED_JAR": "not in `lib` or `jars`",
    "JUNIT_JAR": "the cluster has JUnit",
    "NOT_RUN_BY_CLASSROOM": "Classroom does not run it",
    "INPUT_OF": "input of {}",
    "OUTPUT_OF": "output of {}",
    "OF_CLASSROOM": "of GitHub Classroom",
    "FAULTY_VERSION": "faulty version {}",
    "INCLUDED": "included with every submission",
    "RUNS_ON_WORKERS": "{}, on workers",
    "RUNS_LOCALLY": "{}, on this machine",
    "UNKNOWN": "{}",
}
"""Stored exercises contain these values. Add rows, but never change one: reword `DISPLAYED` instead."""

CODEC = Codec(STORED_CLASSES)
ENVIRONMENT = Environment(JavaSettings(), "", 100)
FUTURE = "a later release {0} says so"
BANK = "class Bank { Rates rates; public static void main(String[] args) { } }"


def read_fields(value):
    _name, fields = msgspec.msgpack.decode(CODEC.encode(value))
    return fields


def test_the_stored_values_never_change():
    assert {reason.name: reason.value for reason in FileReason} == STORED_VALUES


def test_each_reason_has_a_displayed_text_with_room_for_its_subject():
    assert {reason: "{}" in text for reason, text in DISPLAYED.items()} == {
        reason: "{}" in reason.value for reason in FileReason
    }


@pytest.mark.parametrize("reason", [each for each in FileReason if "{}" not in each.value])
def test_a_reason_is_stored_as_a_plain_string(reason):
    file = FileRole("a.txt", Role.DATA, reason)
    assert read_fields(file) == {"path": "a.txt", "role": ["assignment.Role", "data"], "reason": reason.value}
    assert CODEC.decode(CODEC.encode(file)) == file


def test_a_subject_is_stored_within_the_reason(tmp_path):
    files = {"Bank.java": "class Bank { }", "BankTest.java": "class BankTest { @Test void pays() { } }"}
    (source,) = read_assignment(made(tmp_path, **files)).select(Role.STUDENT)
    fields = read_fields(source)
    assert [*fields] == ["path", "name", "text", "types", "role", "reason", "inferred"]
    assert fields["reason"] == "BankTest tests it"
    assert CODEC.decode(CODEC.encode(source)) == source


def test_the_displayed_text_is_not_stored(monkeypatch):
    file = FileRole("a.txt", Role.DATA, FileReason.ONLY_HIDDEN_CASES)
    stored = CODEC.encode(file)
    monkeypatch.setitem(DISPLAYED, FileReason.ONLY_HIDDEN_CASES, "reworded")
    assert (file.describe_reason(), CODEC.encode(file)) == ("reworded", stored)


@pytest.mark.parametrize("stored", [FUTURE, "{}", "input of {}", "output of a later release"])
def test_an_unknown_reason_is_stored_again_unchanged(stored):
    fields = {"path": "a.txt", "role": ["assignment.Role", "data"], "reason": stored}
    data = msgspec.msgpack.encode(["assignment.FileRole", fields])
    file = CODEC.decode(data)
    assert (file.reason, file.describe_reason(), CODEC.encode(file)) == (FileReason.UNKNOWN, stored, data)


@pytest.mark.parametrize("shown", [(), ("a.txt",)])
def test_only_an_exercise_stores_shown(shown):
    assignment = Assignment("Bank", Settings(), "plain", folder="a", test_jars=("a.jar",))
    exercise = assignment.as_exercise(shown)
    assert [*read_fields(assignment)][-2:] == ["folder", "test_jars"]
    assert [*read_fields(exercise)][-3:] == ["folder", "shown", "test_jars"]
    assert [CODEC.decode(CODEC.encode(each)) for each in (assignment, exercise)] == [assignment, exercise]


def store(reason, subject="", shown=()):
    """Return a stored exercise in which a supplied source and a data file have this reason."""

    def create_source(name, text, role):
        return SourceFile(f"{name}.java", f"{name}.java", text, frozenset({name}), role)

    sources = (
        create_source("Bank", BANK, Role.STUDENT),
        create_source("BankTest", "class BankTest { @Test void pays() { new Bank(); } }", Role.TEST),
        create_source("Rates", "class Rates { }", Role.PROVIDED).with_role(Role.PROVIDED, reason, subject),
    )
    assignment = Assignment(
        "Bank",
        Settings(hidden=("second",)),
        "plain",
        sources,
        (Case("first", expected=b"1"), Case("second", expected=b"2")),
        (DataFile(("key.txt",), b"the answers"),),
        other_files=(FileRole("key.txt", Role.DATA, reason, subject),),
    ).as_exercise(shown)
    rubric = Rubric(assignment, build_items(assignment, None, is_solution=False), environment=ENVIRONMENT)
    stored = encode_version(create_version(rubric, 3, "", shown))
    return decode_version(stored).rubric.assignment


def list_readers(assignment):
    """Return the tests in which a submission's code can open the data file."""
    requests = Requests(assignment, ENVIRONMENT).configure(Policy(()))
    tasks, _notes = requests.tasks(Contents({"Bank.java": BANK}, {}, ()))
    readers = set()
    for request, tests in ((task.request, task.tests) for task in tasks):
        if request.unit_tests:
            readers |= set() if "key.txt" in (request.unit_tests.secret_files or ()) else {"unit tests"}
        elif "key.txt" in request.files:
            readers |= {test.name for test in tests}
    return readers


def test_a_file_with_an_unknown_reason_is_secret():
    ordinary, unknown = store(FileReason.NONE), store(FileReason.UNKNOWN, FUTURE)
    assert (list_readers(ordinary), len(find_given(ordinary))) == ({"unit tests", "first", "second"}, 1)
    assert (list_readers(unknown), find_given(unknown)) == ({"second"}, [])


def test_a_shown_file_with_an_unknown_reason_stays_readable():
    assignment = store(FileReason.UNKNOWN, FUTURE, shown=("key.txt",))
    assert list_readers(assignment) == {"unit tests", "first", "second"}


def test_only_the_exercises_of_earlier_releases_prefer_run():
    today = Environment(JavaSettings(), "", 10)
    earlier = msgspec.msgpack.encode(["assignment.Environment", {**read_fields(today), "identity": ""}])
    assert "prefers_run" not in read_fields(today)
    assert CODEC.decode(CODEC.encode(today)) == today
    assert CODEC.decode(earlier).prefers_run
    assert CODEC.encode(CODEC.decode(earlier)) == earlier
