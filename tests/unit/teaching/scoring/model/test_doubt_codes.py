"""The catalogue of doubts has an entry for each doubt in the sources, and no others."""

import ast
import re
from functools import cache
from pathlib import Path

import msgspec
import pytest

import cluster.teaching
from cluster.api.doubts import Answer, CitedLine, Doubt, Evidence
from cluster.config.json_schema import read_docstrings
from cluster.teaching.scoring.model import doubt_codes

ENTRIES = read_docstrings(doubt_codes)


@cache
def read_sources():
    return {path: path.read_text() for path in Path(cluster.teaching.__file__).parent.rglob("*.py")}


def test_every_doubt_has_a_code_that_is_no_literal():
    without = [
        f"{path}:{node.lineno}"
        for path, text in read_sources().items()
        if "Doubt(" in text
        for node in ast.walk(ast.parse(text))
        if isinstance(node, ast.Call) and ast.unparse(node.func) == "Doubt"
        if not any(each.arg == "code" and not isinstance(each.value, ast.Constant) for each in node.keywords)
    ]
    assert without == []


def test_the_sources_use_exactly_the_codes_of_the_catalogue():
    users = (text for text in read_sources().values() if "doubt_codes" in text)
    used = {name for text in users for name in re.findall(r"\b(?:doubt_)?codes\.([A-Z_]+)\b", text)}
    assert used == set(ENTRIES)


@pytest.mark.parametrize("name", ENTRIES)
def test_an_entry_has_a_meaning_an_example_and_answers(name):
    _meaning, example, answers = ENTRIES[name].strip().split("\n\n")
    assert (example.split()[0], answers.split()[0]) == ("Example:", "Answers:")
    assert getattr(doubt_codes, name) == name.lower()


class ReleasedAnswer(msgspec.Struct):
    meaning: str
    settings: dict = {}


class ReleasedDoubt(msgspec.Struct):
    """A doubt as release 0.11.0 stores and decodes it."""

    cause: str
    answers: tuple[ReleasedAnswer, ...]
    students: tuple[str, ...] = ()


def test_the_last_release_and_this_one_read_each_others_doubts():
    evidence = Evidence("ann", 0, 1, 1, (CitedLine("A.java", 7, "move();"),))
    doubt = Doubt("odd", (Answer("Keep it", {"confirmed": ["odd"]}, "odd"),), ("ann",), "a_code", (evidence,))
    released = msgspec.json.decode(msgspec.json.encode(doubt), type=ReleasedDoubt)
    stored = msgspec.json.decode(msgspec.json.encode(released), type=Doubt)
    assert stored == Doubt("odd", (Answer("Keep it", {"confirmed": ["odd"]}),), ("ann",))
