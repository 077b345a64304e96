"""Builds the requests that grade a submission.

A request's cache key is the hash of everything that decides its result, including the JDK and the libraries.
Points are not part of it, so changing them reruns nothing.
"""

from __future__ import annotations

import copy
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from posixpath import basename, dirname
from typing import Self

import attrs
import msgspec
from msgspec import UNSET
from msgspec.structs import replace

from cluster.api.requests import Content, Uploads, add_upload, encode_data, encode_files, list_given
from cluster.api.schemas import EMPTY_FOLDER, FILE_NAME_CHARACTERS_MAX, LimitsInfo, RunRequest, UnitTestsAsked
from cluster.errors import JobError
from cluster.formatting import abbreviate
from cluster.projects.layout import JUNIT_JAR
from cluster.source.declarations import find_identifiers, list_classes, read_declarations
from cluster.source.java_text import fingerprint
from cluster.source.junit_source import declares_tests
from cluster.source.usage import find_used
from cluster.teaching.scoring.model.assignment import Assignment, Environment, Role, SourceFile
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.model.paths import find_clashing
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.points import protection
from cluster.teaching.scoring.points.gradescope_classes import supply_gradescope_classes
from cluster.teaching.scoring.points.helper_classes import list_unit_helpers, select_helpers
from cluster.teaching.scoring.points.java_names import collect_types, collect_words
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.points.source_roles import (
    find_moved,
    find_reachable,
    find_test_words,
    is_movable,
    may_replace,
)
from cluster.teaching.scoring.tasks.case_runs import run_cases
from cluster.teaching.scoring.tasks.case_tasks import CaseTasks
from cluster.teaching.scoring.tasks.data_access import list_unknown_data
from cluster.teaching.scoring.tasks.options import add_unit_options, build_options, choose_uses
from cluster.teaching.scoring.tasks.rounds import Rounds, gather
from cluster.teaching.scoring.tasks.runners import find_runners
from cluster.teaching.scoring.tasks.stand_ins import StandIns
from cluster.teaching.scoring.tasks.task import SubmissionTasks, Task, TaskKind, omit_files
from cluster.teaching.scoring.tasks.unit_runs import UnitRunner, hash_unit_tests
from cluster.teaching.scoring.tasks.visible_part import VisiblePart

_SHOWN_MAX = 40
_EXTRA_FILES = 50
"""Files that an ordinary submission may have beyond those of the solution."""


class NoProgram(JobError):
    """A submission has no source that the teacher's tests could run."""


@attrs.define
class _OwnFiles:
    """The files of a submission that count, and why the others do not.

    Attributes:
        replaced: names of the changed files for which the assignment's version counts.
        withheld: names of the sources that the teacher would have to allow for all of those to count.
        needed_tests: names of the sources that are ignored as tests, although other sources use them.
        moved: names of the locked sources for which its copy in another package counts.
        clashing: names of the data files that are a folder elsewhere, or the reverse.
        notes: remarks on the other ignored sources.
    """

    sources: dict[str, str] = attrs.Factory(dict)
    data: dict[str, bytes] = attrs.Factory(dict)
    replaced: list[str] = attrs.Factory(list)
    withheld: list[str] = attrs.Factory(list)
    needed_tests: Sequence[str] = ()
    moved: set[str] = attrs.Factory(set)
    clashing: Collection[str] = ()
    notes: list[str] = attrs.Factory(list)


class Requests:
    """Builds the tasks of each submission. The parts that all submissions share are built once."""

    def __init__(self, assignment: Assignment, environment: Environment) -> None:
        self._assignment = assignment
        self._environment = environment
        self._policy = protection.Policy()
        self._visible: VisiblePart | None = None
        self._stand_ins: StandIns | None = None
        self._movable = [*filter(is_movable, assignment.sources)]
        self._fallback = {
            name: each for each in assignment.select(Role.FALLBACK) for name in list_classes([each.text])
        }
        self._provided = {source.name: source.text for source in assignment.select(Role.PROVIDED)}
        self._locked = {
            name: each for each in assignment.locked for name in read_declarations(each.text).names()
        }
        self._fallback_fingerprints = _fingerprint_classes(assignment.select(Role.FALLBACK))
        self._unit_tests = {**supply_gradescope_classes(assignment), **assignment.tests}
        helpers = select_helpers(assignment)
        self._unit_helpers = list_unit_helpers(assignment) if helpers and assignment.cases else set()
        locked_helpers = set(helpers).intersection(assignment.locked)
        self._test_classes = assignment.list_types(Role.TEST).union(*(each.types for each in locked_helpers))
        self._test_words = find_test_words(assignment)
        self._uploads: Uploads = {}
        self._data = [(file, encode_data(file.content, self._uploads)) for file in assignment.data]
        self._secret_paths = {path for file in assignment.data if file.is_secret for path in file.paths}
        # Without a hidden unit test, the only job of unit tests gives the feedback too.
        self._secret_in_units = self._secret_paths | _select_paths(assignment, FileReason.ONLY_HIDDEN_CASES)
        fixed = (file for file in assignment.data if not assignment.can_replace(file))
        self.fixed_data = {path: file.content for file in fixed for path in file.paths}
        self._common = replace(
            build_options(assignment, environment, self._uploads), uses=choose_uses(assignment)
        )
        self._unit_common = self._build_unit_options()
        self._cases = CaseTasks(assignment, environment, self._common, self._uploads, self._test_classes)

    @property
    def tested_names(self) -> set[str]:
        """The names by which the tests may refer to a submission's classes."""
        return self._policy.select_public(self._test_words)

    def configure(self, policy: protection.Policy, visible: VisiblePart | None = None) -> Self:
        """Return a builder with this policy, which also runs the visible part alone if there is one."""
        other = copy.copy(self)
        other._policy = policy
        other._visible = visible
        return other

    def supply_stand_ins(self, starter_shares: Sequence[float | None]) -> None:
        """Let a result of `configure` complete submissions. The teacher's own programs run as they are."""
        self._stand_ins = StandIns(self._assignment, starter_shares)

    def list_limits(self, defaults: LimitsInfo) -> dict[str, float]:
        """Return the limits of each test, given those of the cluster."""
        options = self._unit_common if self._assignment.tests else self._common
        return {**msgspec.structs.asdict(defaults), **list_given(options.limits)}

    def tasks(self, contents: Contents) -> tuple[list[Task], tuple[str, ...]]:
        """Return all tasks of `build_tasks` as `run` takes them, and the notes."""
        tasks = self.build_tasks(contents)
        return tasks.list_all(), tasks.notes

    def build_tasks(self, contents: Contents, own: Collection[str] = ()) -> SubmissionTasks:
        """Return the tasks that grade a submission.

        Args:
            own: names of the assignment's files that it may replace, and of its own that look like tests.

        Raises:
            JobError: it has no source of its own, or too many files.
        """
        return self._build_tasks(contents, self._select_own_files(contents, own))

    def _build_tasks(self, contents: Contents, own: _OwnFiles) -> SubmissionTasks:
        assignment = self._assignment
        uploads = dict(self._uploads)
        root = assignment.source_root
        files: dict[str, Content] = {root + name: text for name, text in own.sources.items()}
        files |= encode_files(own.data, uploads)
        supplied = omit_files(self._select_supplied_files(own.sources, files), own.moved)
        runners = self._find_runners(own.sources)
        jdk_stubs = protection.create_stubs(assignment, self._policy.namesakes, own.sources.values())
        jar_stubs = protection.create_jar_stubs(assignment, self._policy.in_jars, own.sources.values())

        unit_tests = []
        visible_tests = []
        if assignment.tests:
            copies = self._find_copies(own.sources)
            program = omit_files(files, {root + name for name in copies})
            tests = self._select_supplied_files(omit_files(own.sources, copies), program)
            tests = omit_files(tests, own.moved) | {**jdk_stubs, **jar_stubs, **self._unit_tests}
            unit_tests = [self._build_unit_task(TaskKind.ALL_UNIT_TESTS, program, tests, runners, uploads)]
            if self._visible:
                tests = self._visible.select_files(tests, own.sources.values())
                task = self._build_unit_task(TaskKind.VISIBLE_UNIT_TESTS, program, tests, runners, uploads)
                visible_tests.append(task)
        cases = list(self._build_case_tasks(files, supplied, uploads))

        notes = list(self._describe_own_files(own, runners))
        for owner, stubs in (("JDK", jdk_stubs), ("jar", jar_stubs)):
            if stubs:
                notes.append(f"{abbreviate([*stubs])} is missing, and the {owner}'s class does not count")
        if jars := [path for path in contents.jars if self._is_students_jar(basename(path))]:
            notes.append(f"{abbreviate(jars)} ignored: only the assignment's jars are on the class path")
        ignored = tuple(dict.fromkeys((*own.withheld, *own.needed_tests)))
        return SubmissionTasks(unit_tests, visible_tests, cases, tuple(notes), ignored)

    def run(self, tasks: Sequence[Task]) -> Rounds[list[ProgramOutcome]]:
        """Run the tasks of a submission, and return the result that counts for each."""
        return gather([self._run_task(task) for task in tasks])

    def _run_task(self, task: Task) -> Rounds[ProgramOutcome]:
        if task.complete:
            return run_cases(task, task.complete)
        return UnitRunner(self._assignment, self._environment, self._policy).run(task)

    def _select_own_files(self, contents: Contents, preferred: Collection[str]) -> _OwnFiles:
        if not contents.sources:
            raise NoProgram(contents.trouble)
        own = self._select_own_sources(contents.sources, preferred)
        if not own.sources:
            raise NoProgram(self._describe_no_program(contents.sources, own.replaced))
        for name, content in contents.data.items():
            if name not in self.fixed_data or name in preferred:
                own.data[name] = content
            elif content != self.fixed_data[name]:
                own.replaced.append(name)
                own.withheld.append(name)
        own.clashing = find_clashing(own.data, self._assignment.data_paths)
        own.data = omit_files(own.data, own.clashing)
        return own

    def _select_own_sources(self, sources: Mapping[str, str], preferred: Collection[str]) -> _OwnFiles:
        """Leave out tests, and copies of the classes that the assignment locks."""
        own = _OwnFiles()
        own_tests = {}
        for name, text in sources.items():
            # A permission names the teacher's file. By its own name, a source could bring along any class.
            originals = self._list_originals(text)
            needed = sorted({each.name for each in originals} or {name})
            if name not in self._unit_tests and all(each in preferred for each in needed):
                own.sources[name] = text
            elif originals:
                if {fingerprint(each.text) for each in originals} != {fingerprint(text)}:
                    own.replaced.append(name)
                    own.withheld += needed
            elif len(self._assignment.source_root + name) > FILE_NAME_CHARACTERS_MAX:
                own.notes.append(f"{name[:_SHOWN_MAX]}... ignored: shorten the name of its package or class")
            elif not self._is_students_test(name, text):
                own.sources[name] = text
            elif name not in self._unit_tests:
                own_tests[name] = text
        for name, original in find_moved(self._movable, own.sources).items():
            is_copy = fingerprint(sources[name]) == fingerprint(original.text)
            # For unit tests, the worker moves a copy back, and gives the tests the original.
            if original.name in preferred or (is_copy and not self._assignment.tests):
                own.moved.add(original.name)
            elif not is_copy:
                own.replaced.append(name)
                own.withheld.append(original.name)
        if own_tests:
            identifiers = set[str]().union(*map(find_identifiers, own.sources.values()))
            own.needed_tests = find_used(own_tests, identifiers)
        return own

    def _list_originals(self, text: str) -> list[SourceFile]:
        """Return the assignment's sources that count in place of a submission's source."""
        locked = [self._locked[name] for name in self._locked.keys() & read_declarations(text).names()]
        fallback = (self._fallback[name] for name in self._fallback.keys() & list_classes([text]))
        return [*locked, *(each for each in fallback if not may_replace(each, text))]

    def _describe_own_files(self, own: _OwnFiles, runners: Collection[str]) -> Iterator[str]:
        yield from own.notes
        if own.needed_tests:
            yield f"{abbreviate(own.needed_tests)} ignored as a test: move what other classes need out of it"
        if runners:
            yield f"{abbreviate(sorted(runners))} ignored: it names a test class, and no test needs it"
        if own.replaced:
            yield f"{', '.join(own.replaced)} ignored: the assignment provides its own version"
        if own.clashing:
            yield f"{abbreviate(sorted(own.clashing))} ignored: a file and a folder have the same name"

    def _describe_no_program(self, sources: Mapping[str, str], replaced: Iterable[str]) -> str:
        message = f"there are only tests and provided classes: {abbreviate([*sources])}"
        replaced_classes = list_classes(sources[name] for name in replaced)
        if locked := sorted(replaced_classes & self._locked.keys()):
            return f"{message}. The assignment has {abbreviate(locked)}: remove or rename yours"
        return message

    def _find_copies(self, own: Mapping[str, str]) -> set[str]:
        """Return the unchanged fallback sources. Protected tests get the teacher's, which are not checked."""
        originals = self._fallback_fingerprints
        if not (self._policy.is_protected or self._policy.is_strict) or not originals:
            return set()
        copies = {
            name
            for name, text in own.items()
            if set(map(originals.get, list_classes([text]))) == {fingerprint(text)}
        }
        return copies if len(copies) < len(own) else set()  # a request needs a program

    def _find_runners(self, own: Mapping[str, str]) -> set[str]:
        """Return the sources that would stop protected tests, and that these do not reach."""
        if not self._policy.is_protected or not self._assignment.tests:
            return set()
        locked_words = collect_words(source.text for source in self._assignment.locked)
        used = self._policy.select_public(self._test_words | locked_words)
        return find_runners(own, self._test_classes, used)

    def _is_students_jar(self, name: str) -> bool:
        is_tool = JUNIT_JAR.fullmatch(name) or name.startswith("hamcrest") or name.endswith("-wrapper.jar")
        return not is_tool and name not in self._assignment.jars

    def _is_students_test(self, name: str, text: str) -> bool:
        """Whether a source is a copy of the teacher's tests, or a student's test that those do not need."""
        if name in self._unit_tests:
            return True
        declarations = read_declarations(text)
        if not declarations.imports_junit or not self.tested_names.isdisjoint(declarations.types):
            return False
        # Students who are asked for tests also write helpers, for which protected tests would refuse them.
        if self._assignment.faulty or declares_tests(text):
            return True
        # A source that names a test class, as a suite does, would stop all protected tests.
        return self._policy.is_protected and not self._test_classes.isdisjoint(find_identifiers(text))

    def _select_supplied_files(
        self, sources: Mapping[str, str], files: Mapping[str, Content]
    ) -> dict[str, Content]:
        """Return the assignment's sources and data for a submission that has these sources and files."""
        supplied: dict[str, Content] = dict(self._provided)
        stand_ins = (
            {each.name: each.text for each in self._stand_ins.select(sources)} if self._stand_ins else {}
        )
        supplied |= stand_ins | {
            each.name: each.text for each in self._select_fallback({**sources, **stand_ins})
        }
        if overridden := list_classes(sources.values()) & self._locked.keys():
            locked = self._assignment.locked
            supplied = omit_files(
                supplied, {each.name for each in locked if overridden & list_classes([each.text])}
            )
        aliases: dict[str, Content] = {}
        for file, content in self._data:
            if files.keys().isdisjoint(file.paths):
                path, *other_paths = file.paths
                supplied[path] = content
                aliases |= dict.fromkeys(other_paths, content)
        file_count = len(files) + len(supplied) + len(self._unit_tests)
        return self._fit_aliases(aliases, file_count) | supplied

    def _select_fallback(self, sources: Mapping[str, str]) -> list[SourceFile]:
        """Return the fallback sources that are needed, and that the submission does not replace."""
        declared = collect_types(sources.values())
        locked = {source.path for source in self._assignment.locked}
        fallback = self._assignment.select(Role.FALLBACK)
        candidates = [each for each in fallback if each.path in locked or each.types.isdisjoint(declared)]
        if not candidates:
            return []
        # A driver may be the only user of an interface.
        interfaces = (each.types for each in candidates if each.reason is FileReason.PROJECT_INTERFACE)
        return find_reachable(
            candidates, self._test_words.union(collect_words(sources.values()), *interfaces)
        )

    def _fit_aliases(self, aliases: dict[str, Content], file_count: int) -> dict[str, Content]:
        """Return the data files' further paths; if all are too many, those in folders that the tests name."""
        limit = self._environment.files_max
        # An omitted path is not read-only, so under protection a submission's size must not decide this.
        expected_count = self._count_usual_files() if self._policy.is_strict else file_count + len(aliases)
        if expected_count > limit:
            aliases = {
                path: each for path, each in aliases.items() if path.partition("/")[0] in self._test_words
            }
        if file_count + len(aliases) > limit:
            raise JobError(
                f"the submission and the assignment have {file_count + len(aliases)} files, and the gateway "
                f"accepts {limit}: list unused files under `leave_out` in assignment.yml"
            )
        return aliases

    def _count_usual_files(self) -> int:
        """Return the number of the assignment's paths, with room for an ordinary submission."""
        paths = sum(len(file.paths) for file in self._assignment.data)
        return paths + len(self._assignment.sources) + len(self._policy.own) + _EXTRA_FILES

    def _build_unit_task(
        self,
        kind: TaskKind,
        files: dict[str, Content],
        tests: dict[str, Content],
        runners: set[str],
        uploads: Uploads,
    ) -> Task:
        """Return a task without the student's test runners. Code rules still apply to these."""
        program = omit_files(files, {self._assignment.source_root + name for name in runners})
        task = self._assemble_unit_task(program, tests, uploads)
        # Students see the rules' findings, so these must not come from a job with hidden tests.
        has_hidden_tests = self._visible is not None and kind is TaskKind.ALL_UNIT_TESTS
        if runners and self._common.uses is not UNSET and not has_hidden_tests:
            task = attrs.evolve(task, with_runners=self._assemble_unit_task(files, tests, uploads))
        return attrs.evolve(task, kind=kind)

    def _assemble_unit_task(
        self, files: dict[str, Content], tests: dict[str, Content], uploads: Uploads
    ) -> Task:
        unit = self._environment.unit
        # The worker guards only the tests' files, so the writable ones go with the program.
        data = self._assignment.data if self._policy.writable else ()
        paths = {path for file in data for path in file.paths if self._policy.is_writable(file, path)}
        guarded = omit_files(tests, paths)
        writable = omit_files(tests, guarded)
        secret = tuple(sorted(self._secret_in_units.intersection(guarded)))
        # The marker also unlocks a folder that the tests list, without which its writable files are left out.
        folders = {*self._assignment.output_folders, *map(dirname, writable)} - {""}
        markers = {f"{folder}/{EMPTY_FOLDER}": "" for folder in sorted(folders)}
        files = omit_files(files, find_clashing(files, markers)) if markers else files
        unit_tests = UnitTestsAsked(
            files={**guarded, **markers},
            junit=tuple(unit.junit_jars),
            limits_per_invocation=unit.limits_per_invocation,
            secret_files=secret if self._assignment.data else UNSET,  # else a worker would guess them
        )
        request = replace(
            self._unit_common, files=files | writable, unit_tests=self._policy.apply(unit_tests)
        )
        return Task(request, hash_unit_tests(self._environment, request), uploads)

    def _build_case_tasks(
        self, own: dict[str, Content], supplied: dict[str, Content], uploads: Uploads
    ) -> Iterator[Task]:
        """Return the input/output tests without the secret files, each with the task that has them."""
        supplied = omit_files(supplied, self._unit_helpers | self._secret_paths)
        withheld = self._visible.withheld if self._visible else frozenset()
        hidden = [file for file in self._assignment.data if file.is_hidden]
        public = omit_files(supplied, withheld.union(*(file.paths for file in hidden)))
        supplied = omit_files(
            supplied, _select_paths(self._assignment, FileReason.ONLY_HIDDEN, FileReason.ONLY_HIDDEN_CASES)
        )
        if self._assignment.is_exercise:  # in an exercise, no student has a secret class
            supplied = omit_files(supplied, withheld)
        tasks = self._cases.build(own, public, uploads)
        if public.keys() == supplied.keys():
            return tasks
        pairs = zip(tasks, self._cases.build(own, supplied, uploads), strict=True)
        return (attrs.evolve(task, complete=complete) for task, complete in pairs)

    def _build_unit_options(self) -> RunRequest:
        options = add_unit_options(self._common, self._environment)
        contents = {**self._assignment.jars, **self._environment.unit.junit_jars}
        jars = {name: add_upload(data, self._uploads) for name, data in contents.items()}
        return replace(options, jars=jars or UNSET)


def _fingerprint_classes(sources: Iterable[SourceFile]) -> dict[str, str]:
    """Return the fingerprint of each class's source, by the class's qualified name."""
    return {name: fingerprint(each.text) for each in sources for name in read_declarations(each.text).names()}


def _select_paths(assignment: Assignment, *reasons: FileReason) -> set[str]:
    """Return all paths of the data files whose role has one of these reasons, or an unknown reason."""
    files = (*assignment.select_data(*reasons), *list_unknown_data(assignment))
    return {path for file in files for path in file.paths}
