"""Why a file of an assignment has its role.

Reasons steer grading: for example, they decide which sources students get, and which data files stay secret.
A reason has three forms, which must not be confused:

- Code compares the members of `FileReason`, never a text.
- Stored exercises contain a member's value. The values are English phrases because release 0.11.0 stored and
  compared the text that it displayed. They are part of the storage format, so never reword one.
- Teachers read the text in `DISPLAYED`, which may change freely.

Some reasons name a *subject*, such as the test class in "CartTest tests it". The file keeps its subject in a
field of its own, which fills the `{}` of the value and of the text.

A stored value that this release does not know becomes `UNKNOWN`, and is stored again unchanged. The newer
release may have meant that students must not see the file, so such a file is secret unless the exercise shows
it.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from enum import Enum


class FileReason(Enum):
    """The reason for a file's role."""

    NONE = ""
    IN_SETTINGS = "assignment.yml"
    """A setting states the role, so no heuristic may change it."""

    # Sources
    IN_TEST_FOLDER = "in the folder of the tests"
    """The source helps the tests, and is not meant for students."""
    TEST_UTILITY = "a test utility"
    STARTER_TEST = "students write their tests in it"
    ONLY_TESTS_WRITTEN = "students write only tests"
    INTERFACE = "an interface"
    TESTED_BY = "{} tests it"
    BY_SUBMISSIONS = "the submissions show whether students write it"
    """Only stored exercises have this reason, for starter code that no submission gets if it lacks it."""
    STARTER_CODE = "nothing shows that it is complete"
    SUPPORTS_TESTS = "the tests of other classes use it"
    HAS_TEST_VALUES = "it may have the tests' values"
    UNTESTED = "no test relies on it"
    PROJECT_INTERFACE = "an interface of a project"
    CHANGED_BY_SOLUTION = "the solution has another version"
    UNCHANGED_BY_SOLUTION = "the solution leaves it unchanged"
    NOT_IN_SOLUTION = "the solution does not have it"
    USED_BY_SOLUTION = "the solution uses it"
    """An exercise shows this provided source, although no setting says so."""
    STARTED_BY_SOLUTION = "the solution's run starts it"
    REFERENCE = "a reference solution"
    """An exercise withholds this source, wherever it lies."""

    # Data files
    ONLY_HIDDEN = "the solution needs it only in hidden tests"
    """No run of a visible input/output test gets the file."""
    ONLY_HIDDEN_CASES = "the solution needs it only in hidden input/output tests"
    """As `ONLY_HIDDEN`. No unit test is hidden, so the file is secret in the unit tests too."""

    # Ignored files
    LEFT_OUT = "`leave_out`"
    NOT_IN_FILES = "not in `files`"
    DOCUMENT = "a document or build file"
    UNNAMED = "nothing names it"
    UNNEEDED = "no test needs it"
    """The solution's runs have shown this."""
    NO_CLASS = "declares no class"
    BUILD_OUTPUT = "build output"
    IN_RESERVED_FOLDER = "in a folder `{}`"
    SOURCE_BACKUP = "a backup of a source"
    INVALID_PATH = "its name has `:` or a control character, or is too long"
    UNLISTED_JAR = "not in `lib` or `jars`"
    JUNIT_JAR = "the cluster has JUnit"
    NOT_RUN_BY_CLASSROOM = "Classroom does not run it"

    # Files of tests, of faulty versions and of problem packages
    INPUT_OF = "input of {}"
    OUTPUT_OF = "output of {}"
    OF_CLASSROOM = "of GitHub Classroom"
    FAULTY_VERSION = "faulty version {}"
    INCLUDED = "included with every submission"
    RUNS_ON_WORKERS = "{}, on workers"
    RUNS_LOCALLY = "{}, on this machine"

    UNKNOWN = "{}"
    """A newer release stored a reason that this release lacks. The subject is the stored value."""


DISPLAYED: Mapping[FileReason, str] = {
    FileReason.NONE: "",
    FileReason.IN_SETTINGS: "assignment.yml",
    FileReason.IN_TEST_FOLDER: "in the folder of the tests",
    FileReason.TEST_UTILITY: "a test utility",
    FileReason.STARTER_TEST: "students write their tests in it",
    FileReason.ONLY_TESTS_WRITTEN: "students write only tests",
    FileReason.INTERFACE: "an interface",
    FileReason.TESTED_BY: "{} tests it",
    FileReason.BY_SUBMISSIONS: "nothing shows that it is complete",
    FileReason.STARTER_CODE: "nothing shows that it is complete",
    FileReason.SUPPORTS_TESTS: "the tests of other classes use it",
    FileReason.HAS_TEST_VALUES: "it may have the tests' values",
    FileReason.UNTESTED: "no test relies on it",
    FileReason.PROJECT_INTERFACE: "an interface, to which students may add methods",
    FileReason.CHANGED_BY_SOLUTION: "the solution has another version",
    FileReason.UNCHANGED_BY_SOLUTION: "the solution leaves it unchanged",
    FileReason.NOT_IN_SOLUTION: "the solution does not have it",
    FileReason.USED_BY_SOLUTION: "the solution uses it",
    FileReason.STARTED_BY_SOLUTION: "the solution's run starts it",
    FileReason.REFERENCE: "a reference solution",
    FileReason.ONLY_HIDDEN: "the solution needs it only in hidden tests",
    FileReason.ONLY_HIDDEN_CASES: "the solution needs it only in hidden input/output tests",
    FileReason.LEFT_OUT: "`leave_out`",
    FileReason.NOT_IN_FILES: "not in `files`",
    FileReason.DOCUMENT: "a document or build file",
    FileReason.UNNAMED: "nothing names it",
    FileReason.UNNEEDED: "no test needs it",
    FileReason.NO_CLASS: "declares no class",
    FileReason.BUILD_OUTPUT: "build output",
    FileReason.IN_RESERVED_FOLDER: "in a folder `{}`",
    FileReason.SOURCE_BACKUP: "a backup of a source",
    FileReason.INVALID_PATH: "its name has `:` or a control character, or is too long",
    FileReason.UNLISTED_JAR: "not in `lib` or `jars`",
    FileReason.JUNIT_JAR: "the cluster has JUnit",
    FileReason.NOT_RUN_BY_CLASSROOM: "Classroom does not run it",
    FileReason.INPUT_OF: "input of {}",
    FileReason.OUTPUT_OF: "output of {}",
    FileReason.OF_CLASSROOM: "of GitHub Classroom",
    FileReason.FAULTY_VERSION: "{}",
    FileReason.INCLUDED: "included with every submission",
    FileReason.RUNS_ON_WORKERS: "{}, on workers",
    FileReason.RUNS_LOCALLY: "{}, on this machine",
    FileReason.UNKNOWN: "{}",
}

REPLACEABLE = frozenset({FileReason.UNTESTED, FileReason.PROJECT_INTERFACE})
"""The reasons of the fallback sources that an exercise does not lock. Earlier releases locked them all."""

STAND_INS = frozenset({FileReason.UNCHANGED_BY_SOLUTION, FileReason.STARTER_CODE})
"""The reasons of the students' sources that a submission may lack: see `tasks.stand_ins`."""

_TESTED_BY = re.compile(FileReason.TESTED_BY.value.format(r"(\S+)"))


def encode_reason(reason: FileReason, subject: str) -> str:
    """Return the stored value of a reason."""
    return reason.value.format(subject)


def decode_reason(stored: str) -> tuple[FileReason, str]:
    """Return the reason and the subject of a stored value.

    Of the reasons with a subject, a version can only contain `TESTED_BY`: publishing drops the roles of the
    files that have the others. A value that merely resembles one of those is unknown.
    """
    if tested := _TESTED_BY.fullmatch(stored):
        return FileReason.TESTED_BY, tested[1]
    try:
        reason = FileReason(stored)
    except ValueError:
        return FileReason.UNKNOWN, stored
    return (FileReason.UNKNOWN, stored) if "{}" in stored else (reason, "")
