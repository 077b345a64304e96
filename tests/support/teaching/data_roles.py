"""Decides about data files as grading does for an assignment without a solution."""

import attrs

from cluster.teaching.assignments.data_roles import decide_data
from cluster.teaching.assignments.steps.data_needs import hide_data
from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.model.settings import JavaSettings
from tests.support.teaching.fake_solution import finish


def settle_by_names(rubric):
    rubric = attrs.evolve(rubric, assignment=decide_data(rubric.assignment, None))
    return finish(hide_data(rubric, Environment(JavaSettings(), "", 100), None))
