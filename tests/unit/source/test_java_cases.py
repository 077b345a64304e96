"""The readers in Python find what `tests/support/programs/java_cases.py` says."""

import pytest

from cluster.source.declarations import read_declarations
from cluster.source.java_text import expected_path
from cluster.source.junit_marks import has_test_mark
from cluster.source.junit_source import declares_tests, find_tests
from cluster.source.lexer import mask_code, strip_code, tokenize
from tests.support.programs.java_cases import CASES

pytestmark = pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)


def test_declarations_name_the_types_and_the_file(case):
    declarations = read_declarations(case.text)
    assert [*map(declarations.qualify, declarations.types)] == case.types.split()
    assert expected_path(declarations, "no name.java") == declarations.folder + case.file


def test_the_outline_lists_the_tests_that_junit_runs(case):
    assert [f"{each.test_class}.{each.method}" for each in find_tests([case.text])] == case.tests.split()
    if case.is_direct:
        assert declares_tests(case.text) == bool(case.tests)
        assert has_test_mark(strip_code(case.text)) == (bool(case.tests) and "TestCase" not in case.text)


@pytest.mark.teaching
def test_flattening_keeps_the_tokens(case):
    from cluster.teaching.scoring.parts.faulty.flattening import flatten, split_tokens

    assert split_tokens(flatten(case.text)) == split_tokens(case.text)


def test_offsets_are_those_of_the_source(case):
    for token in tokenize(case.text):
        assert [each.text for each in tokenize(case.text[token.start : token.end])] == [token.text]
    assert len(mask_code(case.text)) == len(case.text)
