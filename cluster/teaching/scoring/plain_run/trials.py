"""Builds the requests of a run without some restrictions.

The same code serves a measurement and the teacher's answer to it. An answer therefore gives exactly the
points that its doubt has shown, mostly from the result cache.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import lru_cache
from typing import NamedTuple

import attrs

from cluster.teaching.scoring.model.assignment import Assignment, Environment, Role
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.model.restrictions import Kind, Restriction
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.points.helper_classes import find_needed
from cluster.teaching.scoring.points.java_names import strip_package
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.tasks.data_access import release, unlock
from cluster.teaching.scoring.tasks.modules import ModuleRequests
from cluster.teaching.scoring.tasks.task import SubmissionTasks

_VARIANTS_MAX = 8
"""Builders of requests that are kept. Most students of a class need the same few."""


class Trial(NamedTuple):
    """A run of a program. The default is the restricted run.

    Attributes:
        is_plain: the unit tests are not protected either.
        repeat: runs with different numbers share no cached result.
        revoked: the APIs and classes that this run forbids, although a setting allows them.
    """

    lifted: frozenset[Restriction] = frozenset()
    is_plain: bool = False
    repeat: int = 0
    revoked: frozenset[Restriction] = frozenset()


class TrialRun(NamedTuple):
    """The tasks of a trial, with the rubric and the builder by which they are run and scored."""

    rubric: Rubric
    requests: ModuleRequests
    tasks: SubmissionTasks


class Trials:
    """Prepares the trials of an assignment, given the builder of its restricted requests."""

    def __init__(self, requests: ModuleRequests, rubric: Rubric, environment: Environment) -> None:
        self._requests = requests
        self._rubric = rubric
        self._environment = environment
        self._get_variant = lru_cache(_VARIANTS_MAX)(self._create_variant)

    def prepare(self, contents: Contents, trial: Trial) -> TrialRun:
        """Return the tasks of a program.

        Raises:
            JobError: as `Requests.build_tasks`.
        """
        shared = frozenset(each for each in trial.lifted if each.kind is not Kind.OWN)
        rubric, requests = self._get_variant(trial._replace(lifted=shared, repeat=0))
        tasks = requests.build_tasks(_pad(contents, trial.repeat), own=_select(trial.lifted, Kind.OWN))
        return TrialRun(rubric, requests, tasks)

    def _create_variant(self, trial: Trial) -> tuple[Rubric, ModuleRequests]:
        if trial == Trial():
            return self._rubric, self._requests
        assignment = _lift_in_assignment(self._rubric.assignment, trial.lifted)
        policy = lift_in_policy(self._rubric.policy, assignment, trial)
        rubric = attrs.evolve(self._rubric, assignment=assignment, policy=policy)
        is_same = assignment is self._rubric.assignment
        requests = self._requests if is_same else ModuleRequests(assignment, self._environment)
        # The teacher's own programs run before the rubric has tests.
        return rubric, requests.for_submissions(rubric) if rubric.items else requests.configure(policy)


def _select(restrictions: Iterable[Restriction], *kinds: Kind) -> set[str]:
    return {each.subject for each in restrictions if each.kind in kinds}


def _pad(contents: Contents, lines: int) -> Contents:
    """Append empty lines to the sources, so that neither our cache nor the gateway's knows the program."""
    if not lines:
        return contents
    sources = {name: text + "\n" * lines for name, text in contents.sources.items()}
    modules = {name: _pad(module, lines) for name, module in contents.modules.items()}
    return attrs.evolve(contents, sources=sources, modules=modules)


def _lift_in_assignment(assignment: Assignment, lifted: frozenset[Restriction]) -> Assignment:
    if paths := _select(lifted, Kind.READ, Kind.WRITE):
        jars = tuple(name for name in assignment.test_jars if name not in paths)
        assignment = attrs.evolve(release(assignment, paths), test_jars=jars)
    starter = {source.path for source in assignment.select(Role.STUDENT)}
    if lacking := _select(lifted, Kind.LACK) & starter:
        sources = (
            each.with_role(Role.FALLBACK, FileReason.UNTESTED) if each.path in lacking else each
            for each in assignment.sources
        )
        assignment = attrs.evolve(assignment, sources=tuple(sources))
    if classes := _list_trusted(assignment, lifted):
        assignment = assignment.with_settings(trusted=tuple(sorted({*assignment.settings.trusted, *classes})))
    return assignment


def _list_trusted(assignment: Assignment, lifted: frozenset[Restriction]) -> set[str]:
    """Return the classes that a submission may now use, with those that they need."""
    lacking = _select(lifted, Kind.LACK)
    code = [source.text for source in assignment.sources if source.path in lacking]
    named = _select(lifted, Kind.CLASS)
    return find_needed(assignment, code, named) if code or named else set()


def lift_in_policy(policy: Policy, assignment: Assignment, trial: Trial) -> Policy:
    """Return the policy of a trial."""
    lifted = trial.lifted
    if paths := _select(lifted, Kind.WRITE):
        policy = unlock(assignment, policy, paths)
    namesakes = _select(lifted, Kind.NAMESAKE)
    allowed = dict.fromkeys([*policy.allowed, *sorted(_select(lifted, Kind.API))])
    revoked = _select(trial.revoked, Kind.API, Kind.CLASS)
    is_protected = policy.is_protected and not trial.is_plain
    return attrs.evolve(
        policy,
        protected=is_protected and (tuple(name for name in allowed if name not in revoked) or True),
        trusted=(policy.trusted - revoked) | _list_trusted(assignment, lifted),
        submitted=policy.submitted.union(namesakes, map(strip_package, namesakes)),
    )
