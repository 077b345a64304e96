"""The job of input/output tests that differ from a plain one: calls, own main classes, files.

A compile error fails only the tests that reach its source. The others run again without that source.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from functools import cached_property

import attrs
from msgspec import UNSET
from msgspec.structs import replace

from cluster.api.requests import Content, Uploads
from cluster.api.schemas import RunRequest, TestInput
from cluster.assessment.model.assignment import Assignment, Case, Role
from cluster.assessment.scoring.case_review import CaseReview
from cluster.assessment.scoring.grades import split_messages
from cluster.assessment.scoring.responses import CaseResult, Compilation, RunResult
from cluster.assessment.tasks.call_sources import MAIN_CLASS, CallSource, create_sources, find_class
from cluster.assessment.tasks.rounds import Rounds
from cluster.assessment.tasks.task import Task, hash_json, select_sources
from cluster.source.declarations import list_classes
from cluster.source.java_text import find_literals, find_main_classes, find_words
from cluster.source.usage import SourceIndex

_ERROR = ": error: "
_DETAILS = ("symbol:", "location:", "required:", "found:")
"""The starts of the lines with which javac explains an error."""


@attrs.frozen
class PreparedCase:
    """A test with the parts of its request that all submissions share.

    Attributes:
        key: the hash of all that decides its verdict.
        files: its input, if that is a file.
    """

    case: Case
    test: TestInput
    key: str
    files: Mapping[str, Content]


class Program:
    """The files of a submission with those that the assignment supplies.

    Attributes:
        quotable: the sources whose compiler messages students may see: all but the `secret` ones.
    """

    def __init__(self, files: Mapping[str, Content], uploads: Uploads, secret: Iterable[str] = ()) -> None:
        self.files = files
        self.uploads = uploads
        self.sources = select_sources(files)
        self.quotable = self.sources.keys() - secret

    @cached_property
    def classes(self) -> list[str]:
        """The qualified names of its top-level classes."""
        return sorted(list_classes(self.sources.values()))

    @cached_property
    def main_classes(self) -> set[str]:
        """The binary names of its classes that declare `main`."""
        return {name for text in self.sources.values() for name in find_main_classes(text)}

    @cached_property
    def literals(self) -> set[str]:
        """The strings in its sources."""
        return {literal for text in self.sources.values() for literal in find_literals(text)}

    @cached_property
    def index(self) -> SourceIndex[str]:
        """Its sources by their classes."""
        return SourceIndex(self.sources, any_package=True)


class CaseJob:
    """Runs tests that start the same class.

    Args:
        options: the request without files and tests.
        identity: see `Environment`.
    """

    def __init__(
        self,
        assignment: Assignment,
        options: RunRequest,
        identity: object,
        tests: Sequence[PreparedCase],
        program: Program,
    ) -> None:
        self._assignment = assignment
        self._options = options
        self._identity = identity
        self._tests = tests
        self._program = program
        self._calls: dict[int, CallSource] = {}
        self._missing: dict[int, str] = {}
        self._main_class = options.main_class
        self._named_class = self._choose_main_class(tests[0].case)
        for at, case in enumerate(each.case for each in tests):
            names = case.call.classes if case.call else filter(None, [self._named_class])
            classes = {name: self._find_class(name) for name in names}
            if missing := [name.rpartition(".")[2] for name, found in classes.items() if not found]:
                self._missing[at] = f"the class {missing[0]} is missing"
            if case.call:
                self._calls[at] = CallSource(at, case.call, list(filter(None, classes.values())))
                self._main_class = MAIN_CLASS
            elif self._named_class:
                self._main_class = classes[self._named_class] or self._named_class

    def create_task(self) -> Task:
        """Return the task of all tests."""
        return attrs.evolve(self._build(range(len(self._tests)), ()), run=self._run)

    def _choose_main_class(self, case: Case) -> str:
        """Return a test's own main class; empty if it has none, or if the program may and does lack it."""
        if case.is_main_optional and self._find_class(case.main_class) not in self._program.main_classes:
            return ""
        return case.main_class

    def _find_class(self, name: str) -> str:
        outer, dollar, inner = name.partition("$")
        found = find_class(outer, self._program.classes)
        if not found and f"{name}.java" in self._program.sources:  # a compact source file declares no class
            return name
        return found and f"{found}{dollar}{inner}"

    def _build(self, wanted: Sequence[int], omitted: Iterable[str]) -> Task:
        """Return the task of the tests at these positions, without some sources."""
        files = dict(self._program.files)
        for name in omitted:
            del files[name]
        tests = []
        for at in wanted:
            files |= self._tests[at].files
            test = self._tests[at].test
            tests.append(replace(test, args=(str(at),)) if at in self._calls else test)
        uses = self._options.uses
        if self._calls:
            supplied = list_classes(
                each.text for each in self._assignment.select(Role.PROVIDED, Role.FALLBACK)
            )
            generated = create_sources((self._calls[at] for at in wanted), supplied)
            files |= generated
            if uses is not UNSET:
                uses = replace(uses, provided=(*uses.provided, *generated))
        if uses is not UNSET:
            uses = replace(uses, provided=tuple(name for name in uses.provided if name in files))
        request = replace(self._options, files=files, main_class=self._main_class, uses=uses)
        key = hash_json([self._identity, request])
        keys = tuple(hash_json([key, self._tests[at].key]) for at in wanted)

        def review(numbers: Sequence[int], result: RunResult) -> RunResult:
            return self._review([self._tests[wanted[each]].case for each in numbers], result)

        is_probe = self._tests[0].case.awaits_solution
        return Task(request, key, self._program.uploads, tuple(tests), keys, review, keeps_output=is_probe)

    def _review(self, cases: Sequence[Case], result: RunResult) -> RunResult:
        if cases[0].awaits_solution:
            started = result.compilation.main_class if result.compilation else ""
            return replace(result, runs=tuple(replace(run, main_class=started) for run in result.runs))
        literals = self._program.literals if any(case.prompts for case in cases) else ()
        review = CaseReview(self._assignment.settings.comparison, literals)
        return replace(result, runs=tuple(map(review.judge, cases, result.runs)))

    def _run(self) -> Rounds[RunResult]:
        failures = dict(self._missing)
        omitted: set[str] = set()
        results: list[RunResult] = []
        runs: dict[int, CaseResult] = {}
        while wanted := [at for at in range(len(self._tests)) if at not in failures]:
            (result,) = yield [self._build(wanted, omitted)]
            results.append(result)
            errors = _find_errors(result)
            found = {at: text for at in wanted if errors and (text := self._explain_failure(at, errors))}
            failures |= found
            needed = {name for at in wanted if errors and at not in found for name in self._list_needed(at)}
            unneeded = self._program.sources.keys() - needed - omitted if errors else set()
            if not found and not unneeded:
                runs = dict(zip(wanted, result.runs, strict=True))
                break
            omitted |= unneeded
        runs |= {at: CaseResult("compile_error", message=text) for at, text in failures.items()}
        return self._merge(results, tuple(runs[at] for at in range(len(self._tests))))

    def _list_needed(self, at: int) -> list[str]:
        """Return the sources that a test reaches: all of them, unless it names its classes."""
        case = self._tests[at].case
        if not (case.call or self._named_class):
            return list(self._program.sources)
        words = find_words(case.call.text if case.call else self._named_class.partition("$")[0])
        compact = {f"{self._named_class}.java"} & self._program.sources.keys()
        return self._program.index.find_used(words, compact)

    def _explain_failure(self, at: int, errors: Mapping[str, str]) -> str:
        """Return why a test cannot be compiled; empty if it reaches no error."""
        if broken := [name for name in self._list_needed(at) if name in errors]:
            return f"{broken[0]} does not compile"
        error = errors.get(self._calls[at].name) if at in self._calls else None
        if error is None:
            return ""
        first, *rest = map(str.strip, error.splitlines())
        details = (" ".join(line.split()) for line in rest[2:] if line.startswith(_DETAILS))
        return ", ".join(
            [first.partition(_ERROR)[2].rstrip(";"), *(each for each in details if "GradedCall" not in each)]
        )

    def _merge(self, results: Sequence[RunResult], runs: tuple[CaseResult, ...]) -> RunResult:
        """Return the last result with the messages of all. Those on generated sources quote hidden calls."""
        if not results:
            return RunResult("compile_error", runs[0].message, runs=runs)
        first = results[0]
        last = results[-1]
        texts = (each.compilation.text for each in results if each.compilation)
        messages = (message for text in texts for message in split_messages(text))
        own = dict.fromkeys(text for file, text in messages if file in self._program.quotable)
        diagnostics = first.compilation.diagnostics if first.compilation else ()
        return replace(
            last,
            message="" if _find_errors(last) else last.message,
            compilation=Compilation(
                "".join(own), tuple(each for each in diagnostics if each.file in self._program.quotable)
            ),
            runs=runs,
            hint=first.hint if own and self._program.quotable == self._program.sources.keys() else "",
            library_hint=first.library_hint if own else "",
            hints=tuple(hint for hint in first.hints if hint.file in self._program.quotable),
        )


def _find_errors(result: RunResult) -> dict[str, str]:
    """Return the first compile error of each file."""
    if result.verdict != "compile_error" or result.compilation is None:
        return {}
    messages = reversed(list(split_messages(result.compilation.text)))
    return {file: text for file, text in messages if _ERROR in text.partition("\n")[0]}
