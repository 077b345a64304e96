"""Gives an assignment the maximum grade of the platform that will import its grades."""

from __future__ import annotations

import math

import msgspec

from cluster.formatting import number
from cluster.teaching.class_grading.reports import canvas_import, moodle_import
from cluster.teaching.class_grading.students.class_list import ClassList
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.model.doubts import Answer, Doubt, confirm
from cluster.teaching.scoring.points.grades import DECIMALS


def adopt_scale(assignment: Assignment, listed: ClassList) -> Assignment:
    """Return the assignment with the platform's maximum as `out_of`, or with a doubt about its column.

    Scaling the whole grading, and not only the import file, keeps the feedback equal to the grade.
    """
    is_canvas = listed.platform == "canvas"
    if is_canvas and (missing := canvas_import.ask_about_column(listed, assignment.title)):
        return assignment.with_warnings(missing)
    maximum = (
        canvas_import.read_maximum(listed, assignment.title)
        if is_canvas
        else moodle_import.read_maximum(listed)
    )
    if maximum is None:
        return assignment
    platform = listed.platform.title()
    stated = assignment.settings.out_of
    if not 0 < maximum < math.inf:
        cause = f"the class list does not have the assignment's maximum grade in {platform}"
        export = Answer(f"Set that grade in {platform}, export the list again, and pass it unchanged")
        doubt = Doubt(cause, (export, Answer("Set `out_of` to that grade")), code=codes.PLATFORM_GRADEBOOK)
        return assignment.with_warnings(doubt) if stated is msgspec.UNSET else assignment
    if stated is msgspec.UNSET:
        return assignment.with_settings(out_of=maximum)
    if round(stated, DECIMALS) == round(maximum, DECIMALS):
        return assignment
    answers = [Answer(f"Scale the grades to {number(maximum)}", {"out_of": maximum})]
    if stated < maximum:
        subject = f"{number(stated)} of {number(maximum)} points"
        answers.append(confirm(subject, "The other points are for other work, and you will add them"))
    else:
        answers.append(Answer(f"Raise the maximum in {platform}, and export the list again"))
    cause = f"the maximum grade in {platform} is {number(maximum)}, but `out_of` is {number(stated)}"
    return assignment.with_warnings(Doubt(cause, tuple(answers), code=codes.PLATFORM_GRADEBOOK))
