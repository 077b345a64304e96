"""Keeps the modules of a project apart: the unit tests of each run in a job of their own.

Two modules may have classes and data files of the same name. Their results are merged into one, so that
the rubric and the grades know nothing of modules.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from itertools import chain
from typing import Self, TypeVar

import attrs
import msgspec

from cluster.errors import JobError
from cluster.source.declarations import list_classes
from cluster.source.usage import find_used
from cluster.teaching.scoring.model.assignment import Assignment, DataFile, Environment, Role, SourceFile
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, Verdict
from cluster.teaching.scoring.points.grades import split_messages
from cluster.teaching.scoring.points.java_names import collect_words, strip_nested
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.responses import Compilation, ProgramOutcome, merge_uses
from cluster.teaching.scoring.points.rubric import Item, Rubric
from cluster.teaching.scoring.tasks.requests import Requests
from cluster.teaching.scoring.tasks.rounds import Rounds
from cluster.teaching.scoring.tasks.task import SubmissionTasks, Task, TaskKind
from cluster.teaching.scoring.tasks.visible_part import VisiblePart, find_visible_part

T = TypeVar("T")


@attrs.frozen
class _Module:
    """A module with tests. `foreign_tests` are other modules' test classes, which its own may extend."""

    name: str
    assignment: Assignment
    foreign_tests: frozenset[str]
    requests: Requests

    def build_tasks(self, contents: Contents, own: Collection[str]) -> SubmissionTasks:
        """Return the module's tasks. If it has only provided classes, the other modules are the program."""
        with suppress(JobError):
            return self.requests.build_tasks(contents.modules.get(self.name, contents), own)
        return self.requests.build_tasks(contents, own)

    def owns(self, test_class: str) -> bool:
        """Whether the results of a test class count in this module's job."""
        return strip_nested(test_class) not in self.foreign_tests


class ModuleRequests(Requests):
    """Builds the unit tests' tasks for each module. With a single module, it adds nothing to `Requests`."""

    def __init__(self, assignment: Assignment, environment: Environment) -> None:
        super().__init__(assignment, environment)
        tested = {source.module for source in assignment.select(Role.TEST)} if assignment.modules else ()
        self._modules = [_create_module(assignment, environment, name) for name in sorted(tested)]

    @property
    def module_words(self) -> dict[str, set[str]]:
        """The `tested_names` of each module."""
        untested = {name: set[str]() for name in self._assignment.modules}
        return untested | {module.name: module.requests.tested_names for module in self._modules}

    def configure(self, policy: Policy, visible: VisiblePart | None = None) -> Self:
        """Return a builder with this policy for all modules."""
        other = super().configure(policy, visible)
        other._modules = [
            attrs.evolve(each, requests=each.requests.configure(policy)) for each in self._modules
        ]
        return other

    def for_submissions(self, rubric: Rubric) -> ModuleRequests:
        """Return a builder with the rubric's policy, which runs visible tests alone if some are hidden."""
        visible = find_visible_part(self._assignment, rubric.items) if rubric.has_hidden_units else None
        other = self.configure(rubric.policy, visible)
        for requests in (other, *(module.requests for module in other._modules)):
            requests.supply_stand_ins(rubric.starter_shares)
        if visible is None:
            return other
        for at, module in enumerate(other._modules):
            part = _narrow_visible_part(module, rubric.items, visible)
            other._modules[at] = attrs.evolve(module, requests=module.requests.configure(rubric.policy, part))
        return other

    def build_tasks(self, contents: Contents, own: Collection[str] = ()) -> SubmissionTasks:
        """Return the unit tests' tasks of each module. Input/output tests run the whole project."""
        if not self._modules:
            return super().build_tasks(contents, own)
        by_module = [module.build_tasks(contents, own) for module in self._modules]
        return SubmissionTasks(
            unit_tests=[task for tasks in by_module for task in tasks.unit_tests],
            visible_tests=[task for tasks in by_module for task in tasks.visible_tests],
            cases=super().build_tasks(contents, own).cases if self._assignment.cases else (),
            notes=_unite(tasks.notes for tasks in by_module),
            ignored=_unite(tasks.ignored for tasks in by_module),
        )

    def run(self, tasks: Sequence[Task]) -> Rounds[list[ProgramOutcome]]:
        """Run the tasks of a submission, and return their results as those of a single module."""
        results = yield from super().run(tasks)
        if not self._modules:
            return results
        by_kind: dict[TaskKind, list[ProgramOutcome]] = {kind: [] for kind in TaskKind}
        for task, result in zip(tasks, results, strict=True):
            by_kind[task.kind].append(result)
        cases = by_kind.pop(TaskKind.OTHER)
        return [*(_merge(self._modules, each) for each in by_kind.values() if each), *cases]


def _create_module(assignment: Assignment, environment: Environment, name: str) -> _Module:
    sources = _select_sources(assignment, name)
    data = _select_data(assignment, name)
    folders = tuple(each.removeprefix(name) for each in assignment.output_folders if each.startswith(name))
    narrowed = attrs.evolve(assignment, sources=sources, data=data, cases=(), output_folders=folders)
    foreign_tests = [source.text for source in assignment.select(Role.TEST) if source.module != name]
    return _Module(name, narrowed, frozenset(list_classes(foreign_tests)), Requests(narrowed, environment))


def _select_sources(assignment: Assignment, module: str) -> tuple[SourceFile, ...]:
    """Return a module's sources, and those of other modules that it may use."""
    own = [source for source in assignment.sources if source.module == module]
    # Among sources of the same name, the module's own counts, or else the first.
    others = {source.name: source for source in reversed(assignment.sources)}
    for source in own:
        others.pop(source.name, None)
    words = collect_words(source.text for source in own)
    used = find_used({source: source.text for source in others.values()}, words)
    # The submission's code may use further classes, but never another module's test utilities.
    usable = [source for source in others.values() if source.in_main and source not in used]
    return (*own, *used, *usable)


def _select_data(assignment: Assignment, module: str) -> tuple[DataFile, ...]:
    """Return a module's data, and at the remaining paths the others' resources and the top-level data."""
    data = [file for file in assignment.data if file.module == module]
    taken = {path for file in data for path in file.paths}
    for file in assignment.data:
        is_shared = file.replaceable or file.module not in assignment.modules
        if is_shared and file.path not in taken:
            free_paths = tuple(path for path in file.paths if path not in taken)
            data.append(attrs.evolve(file, paths=free_paths))
            taken.update(free_paths)
    return tuple(data)


def _narrow_visible_part(module: _Module, items: Sequence[Item], whole: VisiblePart) -> VisiblePart:
    """Return a module's visible part. It also lacks the shared files of other modules' hidden tests."""
    classes = list_classes(module.assignment.tests.values())
    own_items = [item for item in items if item.unit and strip_nested(item.unit.test_class) in classes]
    own = find_visible_part(module.assignment, own_items)
    other_helpers = [helper for helper in whole.helpers if helper not in own.helpers]
    return VisiblePart(own.tests, [*own.helpers, *other_helpers], own.data | whole.data, whole.withheld)


def _merge(modules: Sequence[_Module], results: Sequence[ProgramOutcome]) -> ProgramOutcome:
    """Return the results of all modules as one."""
    pairs = zip(modules, results, strict=True)
    tests = [test for module, result in pairs for test in result.unit_tests if module.owns(test.test_class)]
    analyzed = [result.unverified for result in results if result.unverified is not None]
    return msgspec.structs.replace(
        _choose_decisive_result(results),
        compilation=_merge_compilations([result.compilation for result in results if result.compilation]),
        unit_tests=tuple(tests),
        left_out=_unite(result.left_out for result in results),
        opened_files=_unite(result.opened_files for result in results),
        file_uses=_unite(result.file_uses for result in results),
        hint=max(result.hint for result in results),  # feedback has room for one, whatever the modules' order
        library_hint=max(result.library_hint for result in results),
        hints=tuple(hint for result in results for hint in result.hints),
        unverified=_unite(analyzed) if analyzed else None,
        namesakes=_unite(result.namesakes for result in results),
        doubtful=_unite(result.doubtful for result in results),
        hidden=_unite(result.hidden for result in results),
        uses=merge_uses([result.uses for result in results]),
    )


def _choose_decisive_result(results: Sequence[ProgramOutcome]) -> ProgramOutcome:
    """Return the module's result whose verdict and message stand for the project.

    A fault of the cluster comes before a failure. Tests without a result inherit that verdict, and must stay
    ungraded instead of failing.
    """
    return max(results, key=lambda result: (result.verdict in INCONCLUSIVE, result.verdict != Verdict.OK))


def _merge_compilations(compilations: Sequence[Compilation]) -> Compilation:
    """Return each message once, although several modules compile a shared source."""
    messages = ([message for _file, message in split_messages(each.text)] for each in compilations)
    diagnostics = _unite(compilation.diagnostics for compilation in compilations)
    return Compilation("".join(_unite(messages)), diagnostics)


def _unite(groups: Iterable[Iterable[T]]) -> tuple[T, ...]:
    """Concatenate the groups without duplicates."""
    return tuple(dict.fromkeys(chain.from_iterable(groups)))
