"""Matches an uploaded class list with the students of a course, as `courses links` does."""

from __future__ import annotations

import hashlib

import attrs
import msgspec
from msgspec.structs import replace

from cluster.errors import ConfigError
from cluster.teaching.api.authoring import ClassListPlan, Question
from cluster.teaching.api.reader_messages import PlanClass
from cluster.teaching.class_grading.students.class_list import read_class_list
from cluster.teaching.class_grading.students.enrolments import adopt_id_column, plan_enrolments
from cluster.teaching.class_grading.students.spreadsheet import read_sheets
from cluster.teaching.scoring.gradebook.student_identity import Change

_NAME = "the class list"
_NO_ID = "choose the column that identifies the students, such as a login or an email address"


def plan_class(task: PlanClass) -> ClassListPlan:
    """Return the enrolments, and the questions that the teacher has not answered yet.

    Raises:
        ConfigError: it is no class list, or lacks the chosen column.
    """
    asked = task.asked
    known = {each.id: each for each in task.known}
    # The seal forbids a child process, and the reader needs none: it has limits of its own, and may die.
    listed = read_class_list(
        asked.data, _NAME, asked.id_column, task.id_column, asked.name_columns, read_sheets
    )
    listed = adopt_id_column(listed, task.id_column, known)
    listed = attrs.evolve(listed, is_on_page=True)
    columns = tuple(map(listed.label_column, range(len(listed.header))))
    layout = ClassListPlan(
        columns,
        "" if listed.id_column is None else columns[listed.id_column],
        warnings=listed.warnings,
        name_columns=tuple(columns[at] for at in listed.name_columns),
        sheet=listed.sheet,
        other_sheets=listed.other_sheets,
    )
    if listed.id_column is None:
        return replace(layout, errors=(_NO_ID,))
    questions = []

    def ask(change: Change) -> bool | None:
        subject = (change.entry.id, change.entry.name, change.known_id, change.known_name, change.is_return)
        key = hashlib.sha256(msgspec.json.encode(subject)).hexdigest()[:32]
        if key not in asked.answers:
            questions.append(Question(key, change.question, change.is_return))
        return asked.answers.get(key)

    try:
        plan = plan_enrolments(listed, known, ask, task.dropped, task.id_column)
    except ConfigError as error:
        return replace(layout, errors=error.problems)
    warnings = (*listed.warnings, *plan.warnings)
    students = tuple(each for at, each in enumerate(plan.enrolments) if at not in plan.withheld)
    return replace(layout, students=students, added=plan.added, questions=tuple(questions), warnings=warnings)
