"""The JSON of each kind of task is its cache key, so `request_json.json` pins it.

After an intended change, `RECORD=1 pytest THIS_FILE` rewrites that file.
"""

import hashlib
import json
import os
from pathlib import Path

import attrs
import pytest

from cluster.api.requests import encode_fields
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.contest.tasks import Tasks
from cluster.teaching.scoring.model.assignment import (
    Assignment,
    Case,
    DataFile,
    Environment,
    FaultyVersion,
    ProvidedFiles,
    Role,
    SourceFile,
    UnitOptions,
)
from cluster.teaching.scoring.model.scheme import Launch
from cluster.teaching.scoring.model.settings import JavaSettings, read_settings
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.parts.faulty.runs import CORRECT, Versions
from cluster.teaching.scoring.parts.faulty.suite import create_suite
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.tasks.requests import Requests
from tests.support.teaching.problem_packages import cases, icpc, write

RECORDED = Path(__file__).with_name("request_json.json")

TEST = "import org.junit.Test; public class BankTest { Bank bank; @Test public void pays() { } }"
TESTS = (SourceFile("BankTest.java", "BankTest.java", TEST, frozenset({"BankTest"}), Role.TEST),)
BANK = Contents({"Bank.java": "class Bank { }"}, {"own.bin": b"\xff", "own.txt": b"x" * 5000}, ())
DATA = (DataFile(("small.txt",), b"1"), DataFile(("binary",), b"\xfe"), DataFile(("large",), bytes(5000)))
CASES = (
    Case("text", ("a",), b"1", b"2"),
    Case("binary", (), b"\xff", b"\xfe"),
    Case("large", (), bytes(5000), bytes(6000)),
    Case("empty", (), b"", b""),
    Case("any output"),
)
PLAIN = Environment(JavaSettings(), "identity", 100)
FULL = Environment(
    JavaSettings(version=21, lint=("all",)),
    "identity",
    100,
    share_jvm=True,
    unit=UnitOptions({"properties": {"a": "b"}, "assertions": False}, {"cpu_s": 9}, True, {"j.jar": b"j"}),
)
LIMITS = "limits: {wall_s: 3, memory_bytes: 99999999}\nlibraries: [junit4]\n"
VALIDATOR = {"output_validators/v/V.java": "class V { public static void main(String[] a) { } }"}


def create(settings="", **fields):
    return Assignment("", read_settings(settings.encode()), "", **fields)


def course(assignment, environment=PLAIN, **policy):
    return lambda _folder: Requests(assignment, environment).configure(Policy(**policy)).tasks(BANK)[0]


def package(files, environment=PLAIN):
    def build(folder):
        assignment = read_assignment(write(folder, files))
        tasks = Tasks(assignment, assignment.problem, environment, {"output_bytes": 9}, 120, [])
        program = tasks.prepare(BANK, 1.0, "Bank", is_timed=True)
        return [tasks.build(program, batch) for batch in tasks.batches]

    return build


def own_tests(_folder):
    assignment = create(
        LIMITS,
        faulty=(FaultyVersion("v", 1, {"Bank.java": "class Bank { int v; }"}),),
        correct=ProvidedFiles(BANK.sources, BANK.data),
    )
    suite = create_suite({"BankTest.java": TEST}, {"in.bin": b"\xff"})
    return Versions(assignment, FULL).build_tasks(suite, [(CORRECT, 0), ("v", 1)])


KINDS = {
    "unit tests": course(create(sources=TESTS)),
    "unit tests with options": course(create(LIMITS, sources=TESTS, data=DATA, jars={"a.jar": b"a"}), FULL),
    "protected": course(create(sources=TESTS), protected=True),
    "protected with names": course(
        create(sources=TESTS),
        protected=("reflection",),
        trusted=frozenset({"org.b", "org.a"}),
        submitted=frozenset({"Bank"}),
        namesakes=frozenset({"Bank"}),
        is_complete=True,
    ),
    "cases": course(create(cases=CASES)),
    "cases without a shared JVM": course(create("share_jvm: false\ncompare: exact", cases=CASES[:1])),
    "cases with options": course(
        create(
            f"{LIMITS}main_class: Bank\nstop: true\nshare_jvm: false\ncompare: {{absolute: 0.5}}",
            cases=CASES[:1],
            data=DATA,
        ),
        FULL,
    ),
    "checker": course(create(cases=CASES[:1], checker=ProvidedFiles({"C.java": "c"}, {"d": b"\xff"}))),
    "interactor": course(create(cases=CASES[:1], interactor=ProvidedFiles({"I.java": "i"}))),
    "launch": course(create(cases=(attrs.evolve(CASES[0], launch=Launch("Bank", assertions=True)),)), FULL),
    "package": package(icpc() | cases("sample/1") | {"data/secret/1.in": "1" * 5000}),
    "package with flags": package(icpc("validator_flags: float_tolerance 1e-6"), FULL),
    "package with a validator": package(icpc("validation: custom") | VALIDATOR),
    "package with settings": package(icpc() | {"assignment.yml": "compare: tokens\nlibraries: [junit4]"}),
    "students' tests": own_tests,
}


def shorten(value):
    """Replace generated sources and long lists by their hashes."""
    if isinstance(value, dict):
        return {name: shorten(each) for name, each in value.items()}
    text = json.dumps(value, sort_keys=True)
    is_long = len(text) > 200 and "sha256" not in text
    return f"hash {hashlib.sha256(text.encode()).hexdigest()[:16]}" if is_long else value


def describe(task):
    request = encode_fields(task.build_request(range(len(task.tests))))
    return {"request": shorten(request), "keys": [key[:16] for key in (task.key, *task.keys)]}


@pytest.mark.parametrize("kind", KINDS)
def test_the_json_and_the_cache_keys_of_a_task_are_the_recorded_ones(kind, tmp_path):
    recorded, found = json.loads(RECORDED.read_text()), [describe(task) for task in KINDS[kind](tmp_path)]
    if os.environ.get("RECORD"):
        recorded[kind] = found
        lines = (f"{json.dumps(name)}: {json.dumps(each, sort_keys=True)}" for name, each in recorded.items())
        RECORDED.write_text("{\n" + ",\n".join(lines) + "\n}\n")
    assert found == recorded[kind]
