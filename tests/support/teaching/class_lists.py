"""Moodle worksheets and their students."""

from __future__ import annotations

from cluster.teaching.class_grading.reports.csv_output import Dialect, encode_rows
from cluster.teaching.class_grading.students.class_list import read_class_list
from cluster.teaching.scoring.model.submission import Student

HEADER = "Identifier|Full name|Group|Grade|Maximum grade|Last modified (grade)|Feedback comments"


PEOPLE = [(11, "Ann Mary Lee", "Red"), (12, "Bo Kim", "Blue"), (13, "Cy Roe", "Red")]


def worksheet(header=HEADER, step=1, separator=",", encoding="utf-8", feedback="a; b; &lt;" * 50):
    cells = [
        header.split("|"),
        *([f"Participant {n}", *rest, "", "10", "-", "" if n == 12 else feedback] for n, *rest in PEOPLE),
    ]
    text = b"".join(encode_rows([row[::step] for row in cells], Dialect(separator))).decode("utf-8-sig")
    return read_class_list(text.replace("'", "").encode(encoding), "worksheet.csv")


def moodle(name, number):
    return Student(name, str(number), platform="moodle")


COLUMNS = {
    "id": "Identifier",
    "name": "Full name",
    "email": "Email address",
    "status": "Status",
    "group": "Group",
    "marker": "Marker",
    "grade": "Grade",
    "maximum": "Maximum grade",
    "workflow": "Marking workflow state",
    "changeable": "Grade can be changed",
    "submitted": "Last modified (submission)",
    "text": "Online text",
    "graded": "Last modified (grade)",
    "comment": "Feedback comments",
    "other": "Private notes",
}
"""All columns of a worksheet, in Moodle's order."""

UNKNOWN_LANGUAGE = {key: f"Στήλη {at}" for at, key in enumerate(COLUMNS)}


def participant(number, name="Ann Lee", **cells):
    """Return a row for `full_worksheet`. A cell that is None removes its column."""
    usual = {
        "email": f"s{number}@example.org",
        "status": "Submitted for grading -  - ",
        "grade": "",
        "maximum": "10.00",
        "changeable": "Yes",
        "submitted": "Monday, 1 June 2026, 9:30 AM",
        "graded": "-",
        "comment": "",
    }
    return {"id": f"Participant {number}", "name": name} | usual | cells


def full_worksheet(*people, headings=COLUMNS, above=""):
    keys = [key for key in COLUMNS if people[0].get(key) is not None]
    data = b"".join(encode_rows([[row.get(key) for key in keys] for row in (headings, *people)]))
    return read_class_list((above + data.decode("utf-8-sig")).encode(), "worksheet.csv")
