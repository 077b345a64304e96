"""A spreadsheet gives the cells of the sheet that was open, and messages name that sheet."""

import sys

import pytest

from cluster.errors import ConfigError
from cluster.teaching.class_grading.students.class_list import read_class_list
from cluster.teaching.class_grading.students.enrolments import plan_enrolments
from cluster.teaching.class_grading.students.spreadsheet import read_sheets
from tests.support.teaching.spreadsheets import SAVED, SAVED_STUDENTS, ods, xlsx

PEOPLE = [["Login", "Name"], ["ida", "Ida Berg"]]
COVER = [["Export of the autumn term"], ["Made by the registrar"]]


def read(data):
    return read_class_list(data, "class", read_sheets=read_sheets)


def enrol(listed):
    return [(each.id, each.name) for each in plan_enrolments(listed, {}, pytest.fail).enrolments]


@pytest.mark.parametrize("file", SAVED, ids=lambda file: file.suffix)
def test_the_sheet_that_was_open_is_read_and_named(file):
    listed = read(file.read_bytes())
    assert (listed.sheet, listed.other_sheets, enrol(listed)) == ("2027", ("2026",), SAVED_STUDENTS)
    assert "2027" in listed.describe_id()


@pytest.mark.parametrize("save", [ods, xlsx])
def test_cells_are_text_and_whole_numbers_keep_their_digits(save):
    rows = [["ID", "Name"], [2027123456789011, "Groß, Jürgen"], [2027123456789012, 1.5], [1.23e22, "Bo"]]
    assert enrol(read(save({"empty": [], "a": rows}))) == [
        ("2027123456789011", "Groß, Jürgen"),
        ("2027123456789012", "1.5"),
        ("123" + "0" * 20, "Bo"),
    ]


@pytest.mark.parametrize("cover", [COVER, COVER[:1], [["CS101"]]])
def test_the_only_list_behind_a_cover_is_read(cover):
    listed = read(xlsx({"About": cover, "Notes": COVER, "People": PEOPLE}))
    assert (listed.sheet, enrol(listed)) == ("People", [("ida", "Ida Berg")])


@pytest.mark.parametrize(
    "sheets",
    [
        {"Open": COVER, "Other": PEOPLE, "Third": PEOPLE},
        {"Open": [["Nimi", "Tunnus"], ["Pia Holm", "pia"]], "Other": PEOPLE},
        {"Open": [["Pia Holm", "pia"]], "Other": PEOPLE},
        {"Open": PEOPLE[:1], "Other": PEOPLE},
    ],
)
def test_no_other_sheet_stands_in_for_an_unclear_one(sheets):
    with pytest.raises(ConfigError, match=r"(?s)`Open`.*`Other`"):
        enrol(read(xlsx(sheets)))


@pytest.mark.parametrize("file", SAVED, ids=lambda file: file.suffix)
def test_truncated_spreadsheet_is_refused(file):
    with pytest.raises(ConfigError, match="damaged"):
        read(file.read_bytes()[:2000])


@pytest.mark.exhaustive
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux limits the memory")
def test_small_spreadsheet_with_millions_of_cells_is_refused():
    with pytest.raises(ConfigError, match="too large"):
        read_class_list(ods({"a": [["a"]]}, repeat=9000), "class.ods")
