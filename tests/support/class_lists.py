"""Moodle worksheets and their students."""

from __future__ import annotations

from cluster.grading.model.submission import Student
from cluster.grading.reports.csv_output import Dialect, encode_rows
from cluster.grading.students.class_list import read_class_list

HEADER = "Identifier|Full name|Group|Grade|Maximum grade|Last modified (grade)|Feedback comments"


PEOPLE = [(11, "Ann Mary Lee", "Red"), (12, "Bo Kim", "Blue"), (13, "Cy Roe", "Red")]


def worksheet(header=HEADER, step=1, separator=",", encoding="utf-8", feedback="a; b; &lt;" * 50):
    cells = [
        header.split("|"),
        *([f"Participant {n}", *rest, "", "10", "-", feedback] for n, *rest in PEOPLE),
    ]
    text = b"".join(encode_rows([row[::step] for row in cells], Dialect(separator))).decode("utf-8-sig")
    return read_class_list(text.replace("'", "").encode(encoding), "worksheet.csv")


def moodle(name, number):
    return Student(name, str(number), platform="moodle")
