"""Keeps the modules of a project apart: the unit tests of each run in a job of their own.

Two modules may have classes and data files of the same name. Their results are merged into one, so that
the rubric and the grades know nothing of modules.
"""

from __future__ import annotations

import copy
from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from typing import TypeVar

import attrs
import msgspec

from cluster.assessment.model.assignment import Assignment, Environment, Role
from cluster.assessment.model.submission import Contents
from cluster.assessment.scoring.grades import INCONCLUSIVE, split_messages
from cluster.assessment.scoring.protection import Policy
from cluster.assessment.scoring.responses import Compilation, RunResult, merge_uses
from cluster.assessment.scoring.rubric import Item, Rubric
from cluster.assessment.tasks.requests import Requests
from cluster.assessment.tasks.rounds import Rounds
from cluster.assessment.tasks.task import Task
from cluster.assessment.tasks.visible_part import VisiblePart, find_visible_part
from cluster.errors import JobError
from cluster.source.declarations import read_declarations
from cluster.source.java_text import find_words
from cluster.source.usage import find_used

T = TypeVar("T")


@attrs.frozen
class _Part:
    """A module with tests. `foreign` are the test classes of other modules, which its own may extend."""

    module: str
    assignment: Assignment
    foreign: frozenset[str]
    requests: Requests

    def build_tasks(
        self, contents: Contents, unlocked: Collection[str]
    ) -> tuple[list[Task], tuple[str, ...]]:
        """Return the module's tasks. If it has only provided classes, the other modules are the program."""
        with suppress(JobError):
            return self.requests.tasks(contents.modules.get(self.module, contents), unlocked)
        return self.requests.tasks(contents, unlocked)

    def owns(self, test_class: str) -> bool:
        """Whether the results of a test class count in this module's job."""
        return test_class.partition("$")[0] not in self.foreign


class ModuleRequests(Requests):
    """Builds the unit tests' tasks for each module. With a single module, it adds nothing to `Requests`."""

    def __init__(self, assignment: Assignment, environment: Environment) -> None:
        super().__init__(assignment, environment)
        tested = (
            sorted({source.module for source in assignment.select(Role.TEST)}) if assignment.modules else []
        )
        self._parts = [_create_part(assignment, environment, module) for module in tested]

    @property
    def module_words(self) -> dict[str, set[str]]:
        """The `tested_names` of each module."""
        untested = {module: set[str]() for module in self._assignment.modules}
        return untested | {part.module: part.requests.tested_names for part in self._parts}

    def configure(self, policy: Policy, visible: VisiblePart | None = None) -> ModuleRequests:
        """Return a builder with this policy for all modules."""
        other = copy.copy(self)
        other._policy = policy
        other._visible = visible
        other._parts = [attrs.evolve(part, requests=part.requests.configure(policy)) for part in self._parts]
        return other

    def for_submissions(self, rubric: Rubric) -> ModuleRequests:
        """Return a builder with the rubric's policy, which runs visible tests alone if some are hidden."""
        if not rubric.has_hidden_units:
            return self.configure(rubric.policy)
        visible = find_visible_part(self._assignment, rubric.items)
        other = self.configure(rubric.policy, visible)
        other._parts = [
            attrs.evolve(
                part, requests=part.requests.configure(rubric.policy, _hide(part, rubric.items, visible))
            )
            for part in self._parts
        ]
        return other

    def tasks(self, contents: Contents, unlocked: Collection[str] = ()) -> tuple[list[Task], tuple[str, ...]]:
        """Return the tasks in the order of `Requests.tasks`, with one for each module in place of one."""
        if not self._parts:
            return super().tasks(contents, unlocked)
        built = [part.build_tasks(contents, unlocked) for part in self._parts]
        units = [
            task for same_kind in zip(*(tasks for tasks, _notes in built), strict=True) for task in same_kind
        ]
        cases = super().tasks(contents, unlocked)[0][len(built[0][0]) :] if self._assignment.cases else []
        return [*units, *cases], _unite(notes for _tasks, notes in built)

    def run(self, tasks: Sequence[Task]) -> Rounds[list[RunResult]]:
        """Run the tasks of a submission, and return their results as those of a single module."""
        results = yield from super().run(tasks)
        if not self._parts:
            return results
        count = len(self._parts)
        end = 2 * count if self._visible else count
        return [
            *(_merge(self._parts, results[at : at + count]) for at in range(0, end, count)),
            *results[end:],
        ]


def _create_part(assignment: Assignment, environment: Environment, module: str) -> _Part:
    """Return a module with the sources of others that it uses, their resources, and the top-level data."""
    own = [source for source in assignment.sources if source.module == module]
    others = {source.name: source for source in reversed(assignment.sources)}
    for source in own:
        others.pop(source.name, None)
    words = set[str]().union(*(find_words(source.text) for source in own))
    used = find_used({source: source.text for source in others.values()}, words)
    # The submission's code may use further classes, but never another module's test utilities.
    used += [each for each in others.values() if each.in_main and each not in used]

    data = [file for file in assignment.data if file.module == module]
    taken = {path for file in data for path in file.paths}
    for file in assignment.data:
        is_shared = file.replaceable or file.module not in assignment.modules
        if is_shared and taken.isdisjoint(file.paths[:1]):
            data.append(attrs.evolve(file, paths=tuple(path for path in file.paths if path not in taken)))
            taken.update(file.paths)

    part = attrs.evolve(assignment, sources=(*own, *used), data=tuple(data), cases=())
    tests = (source for source in assignment.select(Role.TEST) if source.module != module)
    foreign = frozenset(name for source in tests for name in read_declarations(source.text).names())
    return _Part(module, part, foreign, Requests(part, environment))


def _hide(part: _Part, items: Sequence[Item], whole: VisiblePart) -> VisiblePart:
    """Return a module's visible part. It also lacks the shared files of other modules' hidden tests."""
    classes = {name for text in part.assignment.tests.values() for name in read_declarations(text).names()}
    own = [item for item in items if item.unit and item.unit.test_class.partition("$")[0] in classes]
    visible = find_visible_part(part.assignment, own)
    helpers = [each for each in whole.helpers if each not in visible.helpers]
    return VisiblePart(visible.tests, [*visible.helpers, *helpers], visible.data | whole.data, whole.withheld)


def _merge(parts: Sequence[_Part], results: Sequence[RunResult]) -> RunResult:
    worst = min(results, key=lambda each: (each.verdict not in INCONCLUSIVE, each.verdict == "ok"))
    compilations = [each.compilation for each in results if each.compilation]
    messages = _unite([text for _file, text in split_messages(each.text)] for each in compilations)
    analyzed = [each.unverified for each in results if each.unverified is not None]
    return msgspec.structs.replace(
        worst,
        compilation=Compilation("".join(messages), _unite(each.diagnostics for each in compilations)),
        unit_tests=tuple(
            test
            for part, result in zip(parts, results, strict=True)
            for test in result.unit_tests
            if part.owns(test.test_class)
        ),
        left_out=_unite(each.left_out for each in results),
        hint=max(each.hint for each in results),
        library_hint=max(each.library_hint for each in results),
        hints=tuple(hint for each in results for hint in each.hints),
        unverified=_unite(analyzed) if analyzed else None,
        namesakes=_unite(each.namesakes for each in results),
        doubtful=_unite(each.doubtful for each in results),
        hidden=_unite(each.hidden for each in results),
        uses=merge_uses([each.uses for each in results]),
    )


def _unite(groups: Iterable[Iterable[T]]) -> tuple[T, ...]:
    return tuple(dict.fromkeys(each for group in groups for each in group))
