"""Infers the classes of jars that a submission may use.

A library that reflects for its caller, as Gson does, lets a submission read the private fields of the tests'
objects. Only the teacher can allow such a library.
"""

from __future__ import annotations

import attrs

from cluster.api.schemas import API_NAMES_MAX
from cluster.source.usage import find_named_classes
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.points.helper_classes import select_helpers
from cluster.teaching.scoring.points.java_names import strip_nested, strip_package
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.points.trusted_classes import is_named_like_reference, may_have_answers
from cluster.teaching.scoring.tasks.jar_access import Jars


def trust_jars(policy: Policy, assignment: Assignment, reference: ProgramOutcome) -> Policy:
    """Trust each jar that the solution uses, or each jar without one, apart from the tests' own classes."""
    jars = Jars(assignment.jars)
    used = {strip_nested(reason.api) for reason in reference.unverified or ()}
    tests = [source.text for source in (*assignment.select(Role.TEST), *select_helpers(assignment))]
    trusted = set(policy.trusted)
    for jar in assignment.jars:
        classes = jars.list_classes(jar)
        if (assignment.solution and used.isdisjoint(classes)) or jars.reflects(jar):
            continue
        tested = {name for text in tests for name in find_named_classes(text, classes)}
        secret = {name for name in tested if assignment.solution or may_have_answers(assignment, [name])}
        # A namesake of a students' class would do their work.
        secret.update(name for name in classes if strip_package(name) in policy.simple_names)
        others = {name for name in classes - secret if not is_named_like_reference(name)}
        trusted |= classes & used
        if len(trusted | others | policy.own) < API_NAMES_MAX:
            trusted |= others
    return attrs.evolve(policy, trusted=frozenset(trusted))
