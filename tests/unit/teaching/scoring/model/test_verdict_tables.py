"""Teaching's part of `tests/unit/test_verdict_tables.py`: each table has a row for every verdict."""

import pytest

from cluster.teaching.scoring.contest import scoring as contest
from cluster.teaching.scoring.model.problem import Code
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.parts.faulty import scorer as faulty
from cluster.wire.jobs import TestVerdict

TABLES = {
    "contests": (contest._CODES, Verdict),
    "students' tests": (faulty._WRONG, {*TestVerdict} - {TestVerdict.PASSED, TestVerdict.NOT_RUN}),
}


@pytest.mark.parametrize(("table", "verdicts"), TABLES.values(), ids=TABLES)
def test_a_table_has_a_row_for_each_verdict(table, verdicts):
    assert set(table) == set(verdicts)


@pytest.mark.parametrize("word", ["from_a_later_release", "OK"])
def test_a_later_releases_verdict_is_a_judges_error(word):
    assert contest.code_of(Verdict(word)) is Code.JE
