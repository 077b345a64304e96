"""Matches an uploaded class list with the students of a course, as `courses links` does."""

from __future__ import annotations

import hashlib

import attrs
import msgspec

from cluster.api.authoring import ClassListPlan, Question
from cluster.api.reader_messages import PlanClass
from cluster.errors import ConfigError
from cluster.teaching.class_grading.students.class_list import read_class_list
from cluster.teaching.class_grading.students.enrolments import adopt_id_column, plan_enrolments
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
    listed = read_class_list(asked.data, _NAME, asked.id_column, task.id_column)
    listed = adopt_id_column(listed, task.id_column, known)
    listed = attrs.evolve(listed, id_option="")
    columns = tuple(map(listed.label_column, range(len(listed.header))))
    if listed.id_column is None:
        return ClassListPlan(columns, "", warnings=listed.warnings, errors=(_NO_ID,))
    id_column = columns[listed.id_column]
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
        return ClassListPlan(columns, id_column, warnings=listed.warnings, errors=error.problems)
    warnings = (*listed.warnings, *plan.warnings)
    students = tuple(each for at, each in enumerate(plan.enrolments) if at not in plan.withheld)
    return ClassListPlan(columns, id_column, students, plan.added, tuple(questions), warnings)
