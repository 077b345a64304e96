"""Starter code that belongs to another task."""

import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.authoring.starter_calls import check_starter_methods
from tests.support.folders import made

SOLUTION = "class Words { static String reverse(String text) { return text; } }"


@pytest.mark.parametrize(
    ("members", "notes"),
    [
        ("static int countVowels(String text) { return -1; }", 1),
        ("static String reverse(String text) { return null; } static void show() { }", 0),
        ("public static void main(String[] args) { if (args == null) { } }", 0),
        ("", 0),
    ],
)
def test_only_starter_code_with_other_methods_gets_a_note(tmp_path, members, notes):
    files = {
        "assignment.yml": "calls: ['Words.reverse(\"ab\")']",
        "Words.java": f"class Words {{ {members} }}",
        "solution/Words.java": SOLUTION,
    }
    assert len([*check_starter_methods(read_assignment(made(tmp_path, **files)))]) == notes
