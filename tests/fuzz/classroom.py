"""Fuzz targets for the readers of GitHub Classroom's files and of their commands."""

from __future__ import annotations

from contextlib import suppress

from cluster.teaching.assignments.classroom.autograding import TESTS_FILE, read_classroom
from cluster.teaching.assignments.classroom.commands import Program, Unsupported, parse_command
from cluster.teaching.assignments.classroom.javascript_regex import InvalidPattern, translate_regex
from tests.fuzz.target import Target, require


def read_command(data: bytes) -> None:
    """Read any text as a shell command, and as the Makefile or script that one starts."""
    for command in ("make", "sh a.sh"):
        with suppress(Unsupported):
            parse_command(command, {"Makefile": data, "a.sh": data}.get)
    with suppress(Unsupported):
        for check in parse_command(data.decode(errors="replace")):
            if isinstance(check, Program):
                tops = {path.partition("/")[0] for path in (check.stdin_file, check.expected_file) if path}
                require(tops.isdisjoint({"", ".."}), "a command names only files of the assignment")
            else:
                check.contains("a/B.java", "a.B$C", "d", frozenset())


def read_files(data: bytes) -> None:
    """Read any bytes as both kinds of file."""
    found = read_classroom({TESTS_FILE: data, ".github/workflows/classroom.yml": data}, {}, lambda _path: b"")
    names = {case.name for case in found.cases}
    require(len(names) == len(found.cases), "tests have different names")
    for criterion in found.scheme.criteria if found.scheme else ():
        require(names.issuperset(criterion.cases), "a criterion's tests exist")


def translate(data: bytes) -> None:
    """Translate any text as a regular expression."""
    with suppress(InvalidPattern):
        translate_regex(data.decode(errors="replace")).encode()


def _regex_seeds() -> tuple[bytes, ...]:
    return (rb"^{x}(?<a>[^\s\]a-\x7a]{1,2})\k<a>|(?<!\101)\cJ$", rb"(?i)\Q[\E\p{L}+?[]")


def _command_seeds() -> tuple[bytes, ...]:
    return (
        b"cd a && mvn -q test -Dtest='B#c+d,!E' -Dgroups=f",
        b"javac $(find . -name '*.java'); cat 1.in | java -ea Main x > got && diff got 1.out",
        b"B = java\n.PHONY: a\na: c\n\t@$(B) Main\nc:\n\tjavac Main.java",
        b"./gradlew :app:test --tests=a.B && java -jar junit.jar -c a.B -t fast",
    )


def _file_seeds() -> tuple[bytes, ...]:
    return (
        b'{"tests": [{"name": "a", "run": "java A", "input": "1", "output": "2", "points": 1}]}',
        b"jobs: {a: {steps: [{uses: a/autograding-io-grader@v1, with: {command: java A, max-score: 2}}]}}",
    )


TARGETS = (
    Target("shell_command", "checks inside the assignment, or Unsupported", read_command, _command_seeds),
    Target("classroom", "a consistent scheme, or warnings", read_files, _file_seeds),
    Target("javascript_regex", "a pattern, or InvalidPattern", translate, _regex_seeds),
)
