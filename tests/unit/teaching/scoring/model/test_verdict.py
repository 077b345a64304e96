"""Verdicts are enums that keep their spelling, also those of another release."""

import ast
import copy
import json
import pickle
from pathlib import Path

import msgspec
import pytest

import cluster
from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, PASSED, Verdict
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.wire import jobs

SOURCE = Path(cluster.__file__).parent


def test_each_verdict_of_a_worker_is_a_member():
    theirs = {each.name: each.value for each in (*jobs.Verdict, *jobs.TestVerdict)}
    assert {each.name: each.value for each in Verdict} == theirs | {"REFUSED": "refused", "ABSENT": ""}


@pytest.mark.parametrize("codec", [msgspec.json, msgspec.msgpack])
@pytest.mark.parametrize("word", ["ok", "", "from_a_later_release", "OK", "_missing_"])
def test_a_verdict_is_read_and_stored_as_it_is_spelt(codec, word):
    test = {"class": "A", "name": "a()", "verdict": word}
    stored = codec.encode({"verdict": word, "runs": [{"verdict": word}], "unit_tests": [test]})
    result = codec.decode(stored, type=ProgramOutcome)
    assert codec.decode(codec.encode(result)) == codec.decode(stored)
    assert result == codec.decode(stored, type=ProgramOutcome)
    assert isinstance(result.verdict, Verdict)
    assert (result.verdict, f"{result.verdict}", json.dumps(result.verdict)) == (word, word, f'"{word}"')
    assert result.verdict in {word}


def test_an_unknown_verdict_is_a_failure_and_adds_no_member():
    members = list(Verdict)
    assert Verdict("from_a_later_release") not in PASSED | INCONCLUSIVE
    assert list(Verdict) == members


@pytest.mark.parametrize(
    "duplicate", [copy.copy, copy.deepcopy, lambda each: pickle.loads(pickle.dumps(each))]
)
@pytest.mark.parametrize("word", ["ok", "", "from_a_later_release", "OK"])
def test_a_verdict_can_be_copied_and_pickled(duplicate, word):
    copied = duplicate(Verdict(word))
    assert (type(copied), copied) == (Verdict, word)
    assert duplicate(Verdict.OK) is Verdict.OK


def test_a_verdict_that_is_no_text_is_refused():
    with pytest.raises(msgspec.ValidationError):
        msgspec.json.decode(b'{"verdict": 1}', type=ProgramOutcome)


def find_spelt_verdicts(source):
    """Yield the lines that compare a verdict with a string. mypy accepts that for a `StrEnum`."""
    words = {each.value for each in Verdict} - {""}
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Compare):
            subject, others = node.left, node.comparators
        elif isinstance(node, ast.Match):
            subject, others = node.subject, [case.pattern for case in node.cases]
        else:
            continue
        parts = [part for side in (subject, *others) for part in ast.walk(side)]
        has_word = any(isinstance(part, ast.Constant) and part.value in words for part in parts)
        if has_word and any("verdict" in ast.unparse(side) for side in (subject, *others)):
            yield node.lineno


@pytest.mark.parametrize(
    ("source", "lines"),
    [
        ("run.verdict == 'ok'", [1]),
        ("verdict not in {'passed', 'skipped'}", [1]),
        ("'time_limit' in verdicts", [1]),
        ("match test.verdict:\n  case 'failed': pass", [1]),
        ("run.verdict == Verdict.OK and severity == 'error'", []),
    ],
)
def test_comparisons_with_strings_are_found(source, lines):
    assert list(find_spelt_verdicts(source)) == lines


@pytest.mark.exhaustive
def test_no_verdict_is_compared_with_a_string():
    files = sorted((SOURCE / "teaching").rglob("*.py"))
    assert files
    places = [f"{file}:{line}" for file in files for line in find_spelt_verdicts(file.read_text())]
    assert not places, "compare with a member of `cluster.teaching.scoring.model.verdict.Verdict`"
