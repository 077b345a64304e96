"""Gives each data file only to the tests that need it, as the solution's runs show.

A worker reports the files that the solution opens in unit tests. Input/output tests run without some files.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from posixpath import basename

import attrs

from cluster.errors import ConfigError
from cluster.formatting import abbreviate
from cluster.projects.data_files import NamedPaths
from cluster.source.java_text import find_literals
from cluster.source.path_texts import find_path_texts
from cluster.source.tested_files import lists_top_folder
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.model.assignment import Case, DataFile, Environment
from cluster.teaching.scoring.model.doubts import Answer, Doubt, confirm
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, Verdict
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.tasks.data_access import (
    Mentions,
    doubt_chosen_paths,
    list_case_words,
    list_paths,
    rank,
    restrict,
    select_cases,
    settle_by_names,
)
from cluster.teaching.scoring.tasks.data_trials import find_needed
from cluster.teaching.scoring.tasks.modules import ModuleRequests
from cluster.teaching.scoring.tasks.rounds import Rounds, Unfinished
from cluster.teaching.scoring.tasks.task import Task

_CHANCE = re.compile(r"[Rr]andom|shuffle")
_NUMBER = re.compile(r"\d+")


def settle_data(rubric: Rubric, environment: Environment) -> Rounds[Rubric]:
    """Return the rubric with the final data files. A note lists those that an exercise leaves out."""
    assignment = rubric.assignment
    if assignment.data and assignment.solution and rubric.items:
        rubric = yield from _Trials(rubric, environment).settle()
    elif assignment.data:
        rubric = settle_by_names(rubric)
    rubric = attrs.evolve(rubric, warnings=(*rubric.warnings, *doubt_chosen_paths(rubric)))
    reasons = {FileReason.UNNEEDED, FileReason.UNNAMED} if assignment.is_exercise else {FileReason.UNNEEDED}
    if not any(file.reason in reasons for file in rubric.assignment.other_files):
        return rubric
    from cluster.teaching.assignments.statement_files import label_statement_files  # imports Markdown

    paths = [file.path for file in label_statement_files(rubric.assignment).files if file.reason in reasons]
    note = (
        f"Left out, because no test needs it: {', '.join(paths)}. `files` lists the files that programs get"
    )
    return attrs.evolve(rubric, warnings=(*rubric.warnings, *([note] if paths else ())))


class _Trials:
    """Runs the solution with variants of one assignment."""

    def __init__(self, rubric: Rubric, environment: Environment) -> None:
        self._rubric = rubric
        self._assignment = rubric.assignment
        self._environment = environment
        self._mentions = Mentions(rubric.assignment)
        words = ModuleRequests(rubric.assignment, environment).module_words
        self._solution = contents_of(rubric.assignment.solution, modules=words)

    def settle(self) -> Rounds[Rubric]:
        assignment = self._assignment
        mentions = self._mentions
        data = set(assignment.data)
        has_hidden = any(item.hidden for item in self._rubric.items)
        given = mentions.list_given()
        if assignment.faulty:  # students' tests may reach more of the solution
            given |= {file for file in data if rank(mentions.program, file)}
        public, named_by_hidden = mentions.split_by_visibility(self._rubric)
        opened: set[DataFile] = set()
        opened_by_visible: set[DataFile] = set()
        if assignment.tests and data - (given & public if has_hidden else given):
            opened, opened_by_visible = yield from self._trace()
        guessed = self._guess_alternatives(opened)
        writable = {file for file in data if self._rubric.policy.is_writable(file, file.module_path)}
        doubts = list(self._doubt_writable(writable - given - opened - guessed))
        given |= opened | opened_by_visible | guessed | writable

        visible_cases = select_cases(assignment, hidden=False)
        hidden_cases = select_cases(assignment, hidden=True)
        used = yield from self._find_needed(data - (given & public if has_hidden else given), visible_cases)
        given |= used
        public |= used | opened_by_visible
        used_by_hidden = yield from self._find_needed(
            data - (given & (public | named_by_hidden)), hidden_cases
        )
        given |= used_by_hidden
        hidden = (named_by_hidden | opened | used_by_hidden | (guessed if has_hidden else set())) - public

        unneeded = {file for file in data - given if not rank(mentions.tests, file)}
        if lists_top_folder(
            mentions.test_code
        ):  # without its files, a test may check nothing, and still pass
            unneeded = set()
        elif assignment.tests:
            unneeded -= yield from self._find_needed(unneeded, None)
        doubts += yield from self._doubt_missed(unneeded)
        secret = data - given if self._rubric.policy.is_protected else ()
        certain = set(list_paths(hidden.difference(secret, guessed - used_by_hidden)))
        reason = FileReason.ONLY_HIDDEN if self._rubric.has_hidden_units else FileReason.ONLY_HIDDEN_CASES
        roles = (attrs.evolve(f, reason=reason) if f.path in certain else f for f in assignment.other_files)
        assignment = attrs.evolve(assignment, other_files=tuple(roles))
        assignment = restrict(
            assignment, secret=secret, hidden=hidden, left_out=dict.fromkeys(unneeded, FileReason.UNNEEDED)
        )
        return attrs.evolve(self._rubric, assignment=assignment, warnings=(*self._rubric.warnings, *doubts))

    def _trace(self) -> Rounds[tuple[set[DataFile], set[DataFile]]]:
        """Return the files that the solution opens in all unit tests, and in the visible ones."""
        traced = restrict(self._assignment, secret=self._assignment.data)
        policy = attrs.evolve(self._rubric.policy, protected=False)
        requests = ModuleRequests(traced, self._environment)
        requests = requests.for_submissions(attrs.evolve(self._rubric, policy=policy))
        tasks = requests.build_tasks(self._solution)
        results = yield from self._run(requests, [*tasks.unit_tests, *tasks.visible_tests])
        by_all, by_visible = (
            {file for file in self._assignment.data if set(result.opened_files).intersection(file.paths)}
            for result in (results[0], results[-1])
        )
        return by_all, by_visible

    def _guess_alternatives(self, opened: set[DataFile]) -> set[DataFile]:
        """Return the numbered files that another run may choose. A guess gives no file to a visible test."""
        mentions = self._mentions
        if not any(map(_CHANCE.search, (*mentions.test_code, *mentions.program_code))):
            return set()
        computed = {file for file in self._assignment.data if mentions.tests.spelled.isdisjoint(file.paths)}
        patterns = {_NUMBER.sub("#", file.path) for file in opened & computed}
        return {file for file in computed - opened if _NUMBER.sub("#", file.path) in patterns}

    def _find_needed(
        self, files: Collection[DataFile], cases: Sequence[Case] | None
    ) -> Rounds[set[DataFile]]:
        """Return the files that change a result of these tests, or with None of the unit tests."""
        if not files or cases == ():
            return set()
        expected = yield from self._list_verdicts((), cases)

        def works_without(removed: Sequence[DataFile]) -> Rounds[bool]:
            return (yield from self._list_verdicts(removed, cases)) == expected

        return set((yield from find_needed(sorted(files, key=lambda file: file.path), works_without)))

    def _list_verdicts(
        self, removed: Collection[DataFile], cases: Sequence[Case] | None
    ) -> Rounds[list[object]]:
        data = tuple(file for file in self._assignment.data if file not in removed)
        variant = attrs.evolve(self._assignment, data=data, cases=tuple(cases or ()))
        requests = ModuleRequests(variant, self._environment).configure(self._rubric.policy)
        tasks = requests.build_tasks(self._solution)
        results = yield from self._run(requests, tasks.unit_tests if cases is None else tasks.cases)
        units = [
            (test.test_class, test.name, test.verdict) for result in results for test in result.unit_tests
        ]
        return [*sorted(units), *((run.verdict, run.points) for result in results for run in result.runs)]

    def _run(self, requests: ModuleRequests, tasks: Sequence[Task]) -> Rounds[list[ProgramOutcome]]:
        results = yield from requests.run(tasks)
        for result in results:
            if result.verdict == Verdict.REFUSED:
                raise ConfigError(f"the gateway refuses the assignment's data files: {result.message}")
            if result.verdict in INCONCLUSIVE:
                raise Unfinished(f"the solution has no result: {result.message}", result)
        return results

    def _doubt_writable(self, files: Collection[DataFile]) -> Iterator[Doubt]:
        """Programs can create a file in a folder only if they can change all its files."""
        paths = list_paths(file for file in files if rank(self._mentions.tests, file))
        if paths and self._mentions.tests_may_read:
            cause = (
                f"the solution fails unless programs can change {abbreviate(paths)}, which only tests open"
            )
            move = Answer("it has expected values: move it to a folder into which nothing writes")
            yield Doubt(cause, (Answer("programs may read and change it", {"writable_files": paths}), move))

    def _doubt_missed(self, unneeded: Collection[DataFile]) -> Rounds[list[Doubt]]:
        """A solution may catch the exception for a wrong path, and so define wrong outputs."""
        cases = [case for case in self._assignment.cases if case.is_derived]
        if not cases:
            return []
        words = list_case_words(cases)
        texts = find_path_texts(self._mentions.program_code)
        outputs = set(map(basename, (*texts.written, *self._assignment.settings.output_paths)))
        if not all(case.call for case in cases):  # calls do not run `main`, which often has such a path
            words.update(texts.certain)
        spelled = NamedPaths(words, ()).spelled
        names = set(map(basename, spelled)) - outputs
        inputs = list_case_words(cases) - outputs
        # The program may append an extension to a word of its input.
        endings = {
            each for text in self._mentions.program_code for each in find_literals(text) if each[:1] == "."
        }
        names |= {word + ending for word in inputs for ending in endings} - outputs
        missed = [file for file in unneeded if basename(file.path) in names]
        named = [file for file in self._assignment.data if inputs.intersection(file.paths) and file.content]
        if named and (yield from self._list_verdicts(named, cases)) == (
            yield from self._list_verdicts((), cases)
        ):
            missed += named
        if not missed:
            return []
        paths = abbreviate(list_paths(missed))
        cause = f"a test or the solution names {paths}, but the solution's outputs are the same without it"
        answers = (
            Answer("correct the path, or move the file"),
            confirm(f"unread {paths}", "it is not to be read"),
        )
        return [Doubt(cause, answers)]
