"""Debian 12's Python 3.11.2 keeps the text of a possessive group's failed repetition, unless it is atomic."""

import re

import pytest

from tests.support.repository import ROOT

POSSESSIVE_END = re.compile(r"(?<![\\(])\)(?:[*+?]|\{[\w,{}]+\})\+")
TOKEN = re.compile(r"\\.|\[(?:\\.|[^\]\\])*\]|\(\?>|[()]")


def list_unsafe_groups(text):
    found = []
    for end in POSSESSIVE_END.finditer(text):
        line = text[text.rfind("\n", 0, end.start()) + 1 : end.start()]
        groups = []
        for token in TOKEN.findall(line):
            if token.startswith("("):
                groups.append(token)
            elif token == ")":
                del groups[-1:]
        if groups[-1:] != ["(?>"]:
            found.append(line)
    return found


def test_a_possessive_group_is_unsafe_unless_it_is_atomic():
    assert list_unsafe_groups("(?:a(?>b)[(])*+")
    assert not list_unsafe_groups("(?>a(?:b)[(])*+")


@pytest.mark.exhaustive
def test_all_possessive_groups_of_the_source_are_atomic():
    for path in (ROOT / "cluster").rglob("*.py"):
        assert list_unsafe_groups(path.read_text(encoding="utf-8")) == [], path
