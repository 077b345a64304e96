"""Class lists are read however they were saved."""

from __future__ import annotations

import pytest

from cluster.grading.model.submission import Student
from cluster.grading.reports.csv_output import Dialect
from cluster.grading.reports.results_folder import write_results
from cluster.grading.students.class_list import read_class_list
from cluster.grading.students.matching import match_rows
from tests.support.class_lists import moodle, worksheet
from tests.support.grading_reports import grade, rows

CHINESE = "标识符|全名|小组|成绩|最高成绩|最后修改\uff08成绩\uff09|反馈评语"


@pytest.mark.parametrize(
    "saved",
    [{}, {"step": -1}, {"separator": ";"}, {"separator": "\t", "encoding": "utf-16"}, {"header": CHINESE}],
)
def test_a_worksheet_is_filled_however_it_was_saved(tmp_path, saved):
    write_results(tmp_path, "Bank", [grade(moodle("Bo Kim", 12))], worksheet(**saved), Dialect())
    _header, ann, bo, _cy = (row[:: saved.get("step", 1)] for row in rows(tmp_path / "moodle.csv"))
    assert (bo[3], bo[6][:5], ann[3], ann[6]) == ("7.5", "Bank:", "", "a; b; &lt;" * 50)


def test_the_parts_of_a_name_may_be_in_any_columns():
    text = "First name,Room,Enrolled,Tutor,Last name\nAnn,1,2025,Bo,Lee\nCy,1,2025,Ann,Kim\n"
    found, _warnings = match_rows(
        read_class_list(text.encode(), "list"), [Student("Ann Lee"), Student("Ann Kim")]
    )
    assert found == {0: 0}
