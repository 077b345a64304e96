"""Builds the tasks of an assignment's input/output tests."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence, Set
from functools import partial
from itertools import compress

import attrs
from msgspec import UNSET, UnsetType
from msgspec.structs import replace

from cluster.api.requests import (
    Content,
    Uploads,
    drop_unsupported,
    encode_data,
    encode_files,
    merge,
)
from cluster.api.schemas import (
    EMPTY_FOLDER,
    TESTS_MAX,
    CompareAsked,
    HelperAsked,
    JavaAsked,
    RunRequest,
    TestInput,
)
from cluster.api.system_properties import TYPED_INPUT
from cluster.io_tests.requests import encode_test
from cluster.limits import MIB
from cluster.source.declarations import find_identifiers, list_classes
from cluster.teaching.scoring.model.assignment import (
    ANY_FILE,
    Assignment,
    Case,
    Environment,
    ProvidedFiles,
    Role,
)
from cluster.teaching.scoring.model.paths import find_clashing
from cluster.teaching.scoring.model.scheme import Launch
from cluster.teaching.scoring.model.verdict import INCONCLUSIVE, PASSED, Verdict
from cluster.teaching.scoring.points.java_names import collect_words, strip_nested
from cluster.teaching.scoring.points.output_files import can_share_job
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.points.rubric import list_hidden_cases, may_share_jvm
from cluster.teaching.scoring.points.source_roles import find_reachable
from cluster.teaching.scoring.tasks.call_sources import find_class
from cluster.teaching.scoring.tasks.case_job import CaseJob, PreparedCase, Program
from cluster.teaching.scoring.tasks.options import add_properties, choose_comparison, choose_display
from cluster.teaching.scoring.tasks.rounds import Rounds, run_task
from cluster.teaching.scoring.tasks.runners import find_unstarted_runners
from cluster.teaching.scoring.tasks.task import (
    Task,
    encode_unnamed,
    hash_json,
    omit_files,
    select_sources,
)
from cluster.teaching.scoring.tasks.typed_input import (
    may_make_several_readers,
    may_need_file,
    run_typed_if_failed,
)
from cluster.teaching.scoring.tasks.visible_part import find_given

INPUT_FILES_BYTES = 4 * MIB
"""Bytes of the input files of one job: each run gets all of them. A larger file has a job of its own."""

_FOLDER_MAKERS = frozenset({"mkdir", "mkdirs", "createDirectory", "createDirectories"})
_FOLDER_FAILURES = frozenset({Verdict.WRONG_ANSWER, Verdict.RUNTIME_ERROR})
"""The verdicts that an existing folder explains. A slow program gets no second chance."""

_SOURCE = """import java.nio.file.*;
import java.util.Arrays;
import java.util.regex.Pattern;

public class OutputChecker {
    static String show(String text) {
        String start = text.length() > 150 ? text.substring(0, 150) + "..." : text;
        return '"' + start.replace("\\r", "\\\\r").replace("\\n", "\\\\n") + '"';
    }

    public static void main(String[] files) throws Exception {
        byte[] printed = Files.readAllBytes(Paths.get("output.txt"));
        for (int i = 0; i < printed.length; i++) {
            if (%(lower_case)s && printed[i] >= 'A' && printed[i] <= 'Z') printed[i] += 'a' - 'A';
        }
        byte[] answer = Files.readAllBytes(Paths.get("answer.txt"));
        String whole = new String(printed, "UTF-8"), expected = new String(answer, "UTF-8");
        String output = whole.replace("\\r\\n", "\\n").trim();
        if (%(condition)s) return;
        System.err.println("expected %(wording)s" + show(expected) + ", got " + show(%(shown)s));
        System.exit(1);
    }
}
"""


class CaseTasks:
    """Holds the parts of the requests that all submissions share.

    Args:
        common: the JDK, limits and libraries.
        uploads: receives the large inputs and outputs.
        test_classes: the simple names of the classes that only unit tests have.
    """

    def __init__(
        self,
        assignment: Assignment,
        environment: Environment,
        common: RunRequest,
        uploads: Uploads,
        test_classes: Set[str],
    ) -> None:
        self._assignment = assignment
        self._environment = environment
        self._common = replace(common, display=choose_display(assignment.settings))
        self._uploads = uploads
        self._test_classes = test_classes
        self._judging = self._create_judging_options()
        self._has_own_jobs = not all(case.is_plain for case in assignment.cases)
        self._hidden_drivers = find_hidden_drivers(assignment)
        hidden_data = (file for file in assignment.data if file.is_hidden and not file.is_secret)
        self._hidden_data = encode_files({path: f.content for f in hidden_data for path in f.paths}, uploads)
        self._hidden_names = {case.name for case in compress(assignment.cases, list_hidden_cases(assignment))}
        self._batches = [[self._prepare(case) for case in batch] for batch in _divide(assignment)]

    def build(
        self, own: Mapping[str, Content], supplied: Mapping[str, Content], uploads: Uploads
    ) -> Iterator[Task]:
        """Yield the tasks of a submission, in the order of the tests."""
        # A file that a run at home has left in a submission must not pass for the program's output.
        own = omit_files(own, self._assignment.settings.output_paths)
        folders = {f"{folder}/{EMPTY_FOLDER}": "" for folder in self._assignment.output_folders}
        if folders:
            own = omit_files(own, find_clashing(own, folders))
        tasks = self._build_with_files(own, {**supplied, **folders}, uploads)
        # The solution's trials decide which folders exist, so they get exactly those that they ask for.
        is_trial = any(case.awaits_solution for case in self._assignment.cases)
        sources = select_sources({**own, **supplied}).values() if folders and not is_trial else ()
        if not any(_FOLDER_MAKERS & find_identifiers(source) for source in sources):
            yield from tasks
            return
        bare_tasks = self._build_with_files(own, supplied, uploads)
        for task, bare_task in zip(tasks, bare_tasks, strict=True):
            yield attrs.evolve(task, run=partial(run_either_way, task, bare_task))

    def _build_with_files(
        self, own: Mapping[str, Content], supplied: Mapping[str, Content], uploads: Uploads
    ) -> Iterator[Task]:
        secret = frozenset(self._hidden_drivers.values())
        programs: dict[frozenset[str], Program] = {}  # by the omitted files, so that each is analyzed once
        for batch in self._batches:
            case = batch[0].case  # all tests of a batch start alike
            withheld = frozenset() if case.main_class in self._hidden_drivers else secret
            if case.name not in self._hidden_names:
                withheld |= self._hidden_data.keys() - supplied.keys()
            given = omit_files(self._hidden_data | {**supplied}, withheld)
            uses = self._common.uses
            if uses is not UNSET:
                uses = replace(uses, provided=tuple(sorted(select_sources(given))))
            options = replace(self._choose_options(case), uses=uses)
            runners = self._find_runners(case, options, own, given)
            omitted = withheld | runners
            if omitted not in programs:
                programs[omitted] = Program(omit_files(own, runners) | given, uploads, secret)
            program = programs[omitted]
            yield self._choose_input(batch, options, program)

    def _choose_input(self, batch: Sequence[PreparedCase], options: RunRequest, program: Program) -> Task:
        """Return a task whose input is a file, is typed, or is tried both ways: see `typed_input`."""
        task = self._create_task(batch, options, program)
        sources = program.sources.values()
        has_input = options.interactor is UNSET and any(each.case.stdin for each in batch)
        if not (has_input and may_make_several_readers(sources, has_jars=bool(options.jars))):
            return task
        typed = self._create_task(batch, add_properties(options, TYPED_INPUT), program)
        if batch[0].case.awaits_solution and not may_need_file(sources):
            return typed
        return attrs.evolve(task, run=partial(run_typed_if_failed, task, typed))

    def _create_task(self, batch: Sequence[PreparedCase], options: RunRequest, program: Program) -> Task:
        identity = self._environment.identity
        if not all(prepared.case.is_plain for prepared in batch):
            return CaseJob(self._assignment, options, identity, batch, program).create_task()
        request = replace(options, files=dict(program.files))
        key = hash_json([identity, request])
        tests = tuple(prepared.test for prepared in batch)
        keys = tuple(hash_json([key, prepared.key]) for prepared in batch)
        return Task(request, key, program.uploads, tests, keys)

    def _find_runners(
        self, case: Case, options: RunRequest, own: Mapping[str, Content], supplied: Mapping[str, Content]
    ) -> set[str]:
        if case.call or (case.main_class and not case.is_main_optional):  # `CaseJob` omits what it must
            return set()
        others = select_sources(supplied).values()
        return find_unstarted_runners(select_sources(own), self._test_classes, others, options.main_class)

    def _choose_options(self, case: Case) -> RunRequest:
        if launch := case.launch:
            java = (
                merge(JavaAsked(assertions=True), self._common.java)
                if launch.assertions
                else self._common.java
            )
            return replace(
                self._common, java=java, main_class=launch.main_class, checker=_create_checker(launch)
            )
        options = self._judging
        if self._has_own_jobs:  # a worker's verdict may not be final, so scoring applies `stop`
            options = replace(options, stop=UNSET)
        if case.call or case.awaits_solution:
            options = replace(options, checker=UNSET, interactor=UNSET, compare=UNSET)
        elif self._has_own_jobs and case.expected is None:
            options = replace(options, compare=UNSET)  # the gateway refuses it if there is nothing to compare
        if paths := tuple(file.path for file in case.output_files):
            options = replace(options, return_files=True if ANY_FILE in paths else paths)
        return options

    def _create_judging_options(self) -> RunRequest:
        assignment = self._assignment
        settings = assignment.settings
        comparison = choose_comparison(settings.compare)
        request = replace(
            self._common,
            main_class=settings.common_main_class,
            checker=self._encode_helper(assignment.checker),
            interactor=self._encode_helper(assignment.interactor),
            compare=UNSET if comparison == CompareAsked() else comparison,
            stop="first_failure" if settings.stop else UNSET,
            share_jvm=may_share_jvm(assignment),
        )
        return drop_unsupported(request, shares_jvm=self._environment.share_jvm)

    def _encode_helper(self, helper: ProvidedFiles | None) -> HelperAsked | UnsetType:
        if helper is None:
            return UNSET
        return HelperAsked(files={**helper.sources, **encode_files(helper.data, self._uploads)})

    def _prepare(self, case: Case) -> PreparedCase:
        stdin = b"" if case.input_path else case.stdin
        test = encode_test(case.name, case.args, stdin, case.expected, self._uploads)
        files = {case.input_path: encode_data(case.stdin, self._uploads)} if case.input_path else {}
        return PreparedCase(case, test, self._hash_test(case, test), files)

    def _hash_test(self, case: Case, test: TestInput) -> str:
        """Return a test's key. The cache has reviewed verdicts, so the key covers the review's inputs too."""
        key = hash_json(encode_unnamed(test))
        if not case.is_plain:
            comparison = self._assignment.settings.comparison
            tolerances = [comparison.mode or "", comparison.relative, comparison.absolute]
            key = hash_json([key, case.call and case.call.text, case.prompts, case.contains, tolerances])
        if case.output_files:
            key = hash_json([key, [attrs.astuple(file) for file in case.output_files]])
        if case.converts_output:
            key = hash_json([key, "converted"])
        return key


def find_hidden_drivers(assignment: Assignment) -> dict[str, str]:
    """Return the names of the sources that only hidden tests start or use, by these tests' main classes."""
    cases = list(zip(assignment.cases, list_hidden_cases(assignment), strict=True))
    hidden_mains = {case.main_class for case, is_hidden in cases if is_hidden and case.main_class}
    if not hidden_mains:
        return {}
    provided = assignment.select(Role.PROVIDED)
    drivers = {
        name: source
        for source in provided
        for name in hidden_mains
        if find_class(strip_nested(name), sorted(list_classes([source.text])))
    }
    visible_mains = {
        assignment.settings.common_main_class,
        *(case.main_class for case, hidden in cases if not hidden),
    }
    calls = [case.call.text for case in assignment.cases if case.call]
    other_sources = [source.text for source in provided if source not in drivers.values()]
    public_words = collect_words(text.replace("$", " ") for text in (*visible_mains, *calls, *other_sources))
    needed = {*find_given(assignment), *find_reachable(provided, public_words)}
    return {name: source.name for name, source in drivers.items() if source not in needed}


def _divide(assignment: Assignment) -> list[list[Case]]:
    """Return the tests of each job. Only neighbours share one, so that the results keep their order."""
    are_all_plain = all(case.is_plain for case in assignment.cases)
    has_hidden_data = any(file.is_hidden for file in assignment.data)
    batches: list[list[Case]] = []
    previous_profile = None
    for case, is_hidden in zip(assignment.cases, list_hidden_cases(assignment), strict=True):
        # A program can read its job's files, so hidden calls, inputs and data are kept apart.
        has_secret_file = is_hidden and bool(case.call or case.input_path or has_hidden_data)
        is_compared = are_all_plain or case.expected is not None
        start = (case.launch, case.main_class, case.is_main_optional, case.call is not None)
        profile = (start, has_secret_file, is_compared, [file.path for file in case.output_files])
        if profile == previous_profile and _fits(batches[-1], case):
            batches[-1].append(case)
        else:
            batches.append([case])
        previous_profile = profile
    return batches


def _fits(batch: Sequence[Case], case: Case) -> bool:
    """Whether a job stays within its limits with one more test."""
    if len(batch) == TESTS_MAX:
        return False
    if case.output_files and not can_share_job([member.output_files for member in (*batch, case)]):
        return False
    if not case.input_path:
        return True
    input_sizes = {member.input_path: len(member.stdin) for member in batch if member.input_path}
    if case.input_path in input_sizes:  # a job has one content for each path
        return False
    return sum(input_sizes.values()) + len(case.stdin) <= INPUT_FILES_BYTES


def run_either_way(with_folders: Task, without_folders: Task) -> Rounds[ProgramOutcome]:
    """Run a program that may create its output folders itself, and return its better result.

    `Files.createDirectory` throws, and `mkdir` returns false, if the folder exists. A source does not show
    which folder it creates, so a program that fails with the assignment's folders also runs without them.
    """
    first = yield from run_task(with_folders)
    if _is_inconclusive(first) or _FOLDER_FAILURES.isdisjoint(run.verdict for run in first.runs):
        return first
    second = yield from run_task(without_folders)
    # An inconclusive run might have passed, so the first result is no grade yet.
    return second if _is_inconclusive(second) else max(first, second, key=_rate)


def _rate(result: ProgramOutcome) -> tuple[int, int]:
    """Prefer more passed tests; among equals, fewer crashes, for their feedback."""
    verdicts = [run.verdict for run in result.runs]
    return sum(each in PASSED for each in verdicts), -verdicts.count(Verdict.RUNTIME_ERROR)


def _is_inconclusive(result: ProgramOutcome) -> bool:
    return result.verdict in INCONCLUSIVE or any(run.verdict in INCONCLUSIVE for run in result.runs)


_RULES = {
    "identical": ("Arrays.equals(printed, answer)", "", "whole"),
    "exact": ("output.equals(expected)", "", "output"),
    "contains": ("output.contains(expected)", "output that contains ", "output"),
    "regex": ("Pattern.compile(expected).matcher(output).find()", "output that matches ", "output"),
}
"""For each comparison: the Java condition for a pass, and the wording and variable of a failure's message."""


def _create_checker(launch: Launch) -> HelperAsked:
    """Return a checker, in whose sandbox the time limit bounds a regular expression that backtracks."""
    fields = dict(zip(("condition", "wording", "shown"), _RULES[launch.comparison], strict=True))
    fields["lower_case"] = "true" if launch.lower_case else "false"
    return HelperAsked(files={"OutputChecker.java": _SOURCE % fields})
