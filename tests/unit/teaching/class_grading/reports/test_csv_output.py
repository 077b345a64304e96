"""Tables that spreadsheets open."""

from __future__ import annotations

from pathlib import Path

import pytest

from cluster.teaching.class_grading.reports.csv_output import (
    Dialect,
    as_text,
    dialect_of_this_machine,
    encode_rows,
)
from cluster.teaching.class_grading.reports.results_folder import write_results
from cluster.teaching.scoring.feedback import feedback
from cluster.teaching.scoring.model.submission import Student
from cluster.teaching.scoring.points.grades import Test
from tests.support.teaching.grading_reports import ANN, grade, rows


def table(*arguments) -> bytes:
    return b"".join(encode_rows(*arguments))


@pytest.mark.parametrize(
    "text", ["=1+1", "+A1", "-cmd|x", "@SUM(A1)", "\t=1", '"=1', "' =1", "\uff1d1", "-1-1"]
)
def test_what_begins_like_a_formula_stays_text(text: str) -> None:
    assert as_text(text) == f"'{text}"


@pytest.mark.parametrize("text", ["-1.5", "-2", "Ann-Marie", "", "a=b", "O'Hara", "Jürgen"])
def test_other_cells_stay_as_they_are(text: str) -> None:
    assert as_text(text) == text


def test_numbers_are_written_as_the_spreadsheet_reads_them() -> None:
    assert table([["ü", -1.5, 3.0, None]]).decode("utf-8-sig") == "ü,-1.5,3,\r\n"
    assert table([["a;b", -1.5]], Dialect(";", ",")).decode("utf-8-sig") == '"a;b";-1,5\r\n'


def test_a_computer_with_a_decimal_comma_gets_its_own_table(monkeypatch: pytest.MonkeyPatch) -> None:
    """Its Excel separates cells by semicolons, and takes 7.5 for a date."""
    monkeypatch.setattr("locale.setlocale", lambda _kind, _name=None: "German_Germany.1252")
    monkeypatch.setattr("locale.localeconv", lambda: {"decimal_point": ","})
    assert dialect_of_this_machine() == Dialect(";", ",")


def test_a_students_text_controls_no_terminal(tmp_path: Path) -> None:
    test = Test("t", "T.t", "failed", 0, 1, "T", "\x1b]0;gotcha\x07 \u202eabc\tü 👩\u200d🎓")
    told = feedback(grade(ANN, tests=[test]), "Bank")
    assert "\ufffd]0;gotcha\ufffd \ufffdabc\tü 👩\u200d🎓" in told
    write_results(tmp_path, "Bank", [grade(Student("\x1b[2JAnn"))], None, Dialect())
    assert rows(tmp_path / "results.csv")[1][0] == "\ufffd[2JAnn"
