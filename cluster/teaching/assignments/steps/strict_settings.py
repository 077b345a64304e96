"""Finds all settings that strict tests lack, for a single refusal.

One setting can call for another: a class that becomes provided must be trusted. So each is looked for in the
assignment as the earlier ones would change it.
"""

from __future__ import annotations

import glob
from collections.abc import Iterable, Sequence

import attrs
import msgspec
import yaml

from cluster.errors import DetailedConfigError
from cluster.formatting import abbreviate
from cluster.source.java_text import find_main_classes
from cluster.teaching.assignments.steps.trusted_jars import describe_used_jars
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.model.settings import FILE
from cluster.teaching.scoring.points.baseline import is_unreached, list_forbidden
from cluster.teaching.scoring.points.helper_classes import check_strict, list_unnamed_programs, list_untrusted
from cluster.teaching.scoring.points.protection import Policy, list_allowance
from cluster.teaching.scoring.points.replaceable_files import list_replaceable_files
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.wire.jobs import UnverifiedKind


@attrs.define
class Proposal:
    """Settings for the teacher to check.

    Attributes:
        assignment: as it is with these settings.
        comments: by the key of each setting, what the teacher must check.
    """

    assignment: Assignment
    comments: dict[str, str] = attrs.Factory(dict)

    def extend(self, key: str, names: Sequence[str], comment: str) -> None:
        """Add names to a list, if there are any."""
        if names:
            listed = getattr(self.assignment.settings, key)
            self.set(key, (*listed, *names), comment)

    def set(self, key: str, value: object, comment: str) -> None:
        """Replace a setting."""
        settings = msgspec.structs.replace(self.assignment.settings, **{key: value})
        self.assignment = attrs.evolve(self.assignment, settings=settings)
        comments = [self.comments.get(key, ""), comment]
        self.comments[key] = "; ".join(filter(None, comments))

    def add_solution_needs(self, policy: Policy, solution: ProgramOutcome) -> None:
        """Add what a run of the solution with these settings shows: the jars and the APIs that it uses."""
        used = sorted(policy.trusted.difference(self.assignment.settings.trusted))
        self.extend("trusted", used, "; ".join(describe_used_jars(self.assignment.jars, used)))
        reasons = list_forbidden(policy, solution)
        are_apis = {reason.kind for reason in reasons} == {UnverifiedKind.API}
        is_refused_anyway = bool(self.comments)  # otherwise `build_rubric` explains these uses
        if is_refused_anyway and are_apis and not is_unreached(reasons, solution):
            uses = abbreviate([f"{reason.api} ({reason.file}:{reason.line})" for reason in reasons])
            self.set("protected", tuple(list_allowance(policy, reasons)), f"the solution uses {uses}")

    def require(self) -> None:
        """Refuse the assignment if a setting is missing.

        Raises:
            DetailedConfigError: its further lines are YAML.
        """
        lines = []
        for key, comment in self.comments.items():
            value = getattr(self.assignment.settings, key)
            lines += [f"# {comment}", f"{key}: {format_yaml(value)}"]
        if lines:
            raise DetailedConfigError(
                f"strict tests trust nothing unasked: check these settings, and paste them into {FILE}, in "
                "place of the same keys there",
                *lines,
            )


def format_yaml(value: object) -> str:
    """Return a setting's value on one line."""
    in_list = [msgspec.to_builtins(value)]  # PyYAML would end a single scalar with a line `...`
    text = yaml.safe_dump(
        in_list, default_flow_style=True, sort_keys=False, allow_unicode=True, width=float("inf")
    )
    return text.strip().removeprefix("[").removesuffix("]")


def propose_settings(assignment: Assignment) -> Proposal:
    """Return the missing settings that the sources of the assignment and of its solution show.

    Raises:
        ConfigError: no further setting would be enough.
    """
    if not assignment.settings.strict or not (assignment.tests or assignment.cases):
        return Proposal(assignment)
    modules = dict.fromkeys(assignment.modules, ())
    solution = contents_of(assignment.solution, modules=modules).sources.values()
    check_strict(assignment, solution)
    proposal = _propose_roles(assignment)
    proposal.extend(
        "trusted",
        list_untrusted(proposal.assignment, solution),
        "submissions may use these: none may have a solution, expected values or a generator of inputs",
    )
    _propose_main_class(proposal, solution)
    return proposal


def _propose_main_class(proposal: Proposal, solution: Iterable[str]) -> None:
    """Name the class to start if a supplied one has `main`. The solution's own is the likelier choice."""
    supplied = list_unnamed_programs(proposal.assignment)
    if not supplied:
        return
    candidates = []
    for text in solution:
        candidates += [name for name in find_main_classes(text) if name not in supplied]
    candidates += supplied
    comment = f"the class that input/output tests start: {abbreviate(candidates)} has `main`"
    configured = proposal.assignment.settings.main_class
    if isinstance(configured, dict):
        proposal.set("main_class", {**configured, "*": candidates[0]}, comment)
    else:
        proposal.set("main_class", candidates[0], comment)


def _propose_roles(assignment: Assignment) -> Proposal:
    """Leave to students the files that the solution changes, and lock the others."""
    paths = list_replaceable_files(assignment)
    changed = {source.path for source in assignment.select(Role.STUDENT) if not source.inferred}
    locked = [path for path in paths if path not in changed]
    sources = []
    for source in assignment.sources:
        if source.path in locked:
            source = attrs.evolve(source, role=Role.PROVIDED, reason=FILE, inferred=False)
        sources.append(source)
    proposal = Proposal(attrs.evolve(assignment, sources=tuple(sources)))
    proposal.extend(
        "student_files",
        [glob.escape(path) for path in paths if path in changed],
        "the solution changes these",
    )
    proposal.extend(
        "provided_files",
        [glob.escape(path) for path in locked],
        "locked, and shown in an exercise: move those that students may change to `student_files`",
    )
    return proposal
