"""Builds the requests that grade a submission.

A request's cache key is the hash of everything that decides its result, including the JDK and the libraries.
Points are not part of it, so changing them reruns nothing.
"""

from __future__ import annotations

import copy
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

import attrs
import msgspec
from msgspec import UNSET
from msgspec.structs import replace

from cluster.api.requests import (
    Content,
    Uploads,
    add_upload,
    encode_data,
    encode_files,
    list_given,
)
from cluster.api.schemas import (
    FILE_NAME_CHARACTERS_MAX,
    LimitsInfo,
    RunRequest,
    UnitTestsAsked,
)
from cluster.assessment.model.assignment import Assignment, Environment, Role
from cluster.assessment.model.paths import find_clashing
from cluster.assessment.model.submission import Contents
from cluster.assessment.scoring import protection
from cluster.assessment.scoring.helper_classes import list_unit_helpers, select_helpers
from cluster.assessment.scoring.responses import Reason, RunResult
from cluster.assessment.scoring.source_roles import find_reachable, find_test_words
from cluster.assessment.tasks.case_runs import run_cases
from cluster.assessment.tasks.case_tasks import CaseTasks
from cluster.assessment.tasks.options import add_unit_options, build_options, choose_uses
from cluster.assessment.tasks.rounds import Rounds, gather, run_task
from cluster.assessment.tasks.runners import find_runners
from cluster.assessment.tasks.starter_code import StarterCode
from cluster.assessment.tasks.task import Task, hash_json, select_sources
from cluster.assessment.tasks.visible_part import VisiblePart
from cluster.errors import JobError
from cluster.formatting import abbreviate
from cluster.projects.layout import JUNIT_JAR
from cluster.source.declarations import find_identifiers, list_classes, read_declarations
from cluster.source.java_text import find_imports, find_words, fingerprint
from cluster.source.junit_source import declares_tests
from cluster.source.usage import find_used

_UNIT_TESTS_REVISION = 2
"""Part of the key of unit tests' results. Those of release 0.3.0 may count a test whose class failed."""

_BUNDLE = ".properties"
_SHOWN_MAX = 40
_EXTRA_FILES = 50
"""Files that an ordinary submission may have beyond those of the solution."""

_GRADED_TEST = """package {package};
import java.lang.annotation.*;
@Retention(RetentionPolicy.RUNTIME)
public @interface GradedTest {{
    String name() default "";
    String number() default "";
    double max_score() default 1;
    double points() default 1;
    String visibility() default "visible";
}}
"""
_GRADED_TEST_PACKAGES = (
    "com.gradescope.jh61b.grader",
    "jh61b.grader",
    "com.github.tkutcher.jgrade.gradedtest",
)
"""Packages of Gradescope's annotation, which is supplied if the assignment lacks it."""


class NoProgram(JobError):
    """A submission has no source that the teacher's tests could run."""


class Requests:
    """Builds the tasks of each submission. The parts that all submissions share are built once."""

    def __init__(self, assignment: Assignment, environment: Environment) -> None:
        self._assignment = assignment
        self._environment = environment
        self._policy = protection.Policy()
        self._visible: VisiblePart | None = None
        self._starter = StarterCode(assignment)
        provided = assignment.select(Role.PROVIDED)
        self._provided = {source.name: source.text for source in provided}
        self._reserved = {
            name: fingerprint(source.text)
            for source in assignment.locked
            for name in read_declarations(source.text).names()
        }
        self._unit_tests = {**_graded_test_sources(assignment), **assignment.tests}
        helpers = select_helpers(assignment)
        self._unit_helpers = list_unit_helpers(assignment) if helpers and assignment.cases else set()
        self._test_classes = {
            name for each in (*assignment.select(Role.TEST), *helpers) for name in each.types
        }
        self._test_words = find_test_words(assignment)
        self._uploads: Uploads = {}
        self._data = [(file, encode_data(file.content, self._uploads)) for file in assignment.data]
        self.fixed_data = {
            path: file.content
            for file in assignment.data
            if not assignment.can_replace(file)
            for path in file.paths
        }
        self._common = build_options(assignment, environment, self._uploads)
        self._common = replace(self._common, uses=choose_uses(assignment, environment))
        self._unit_common = self._unit_options()
        self._cases = CaseTasks(assignment, environment, self._common, self._uploads, self._test_classes)

    @property
    def tested_names(self) -> set[str]:
        """The names by which the tests may refer to a submission's classes."""
        return self._policy.select_public(self._test_words)

    def configure(self, policy: protection.Policy, visible: VisiblePart | None = None) -> Requests:
        """Return a builder with this policy, which also runs the visible part alone if there is one."""
        other = copy.copy(self)
        other._policy = policy
        other._visible = visible
        return other

    def list_limits(self, defaults: LimitsInfo) -> dict[str, float]:
        """Return the limits of each test, given those of the cluster."""
        options = self._unit_common if self._assignment.tests else self._common
        return {**msgspec.structs.asdict(defaults), **list_given(options.limits)}

    def tasks(self, contents: Contents, unlocked: Collection[str] = ()) -> tuple[list[Task], tuple[str, ...]]:
        """Return the tasks that grade a submission, and remarks on files that the assignment replaces.

        The order is: all unit tests, the visible unit tests if some are hidden, the input/output tests.

        Args:
            unlocked: names of the locked fallback sources for which the submission's version counts.

        Raises:
            JobError: it has no source of its own, or too many files.
        """
        if not contents.sources:
            raise NoProgram(contents.trouble)
        own, replaced, notes = self._select_own(contents.sources, unlocked)
        if not own:
            raise NoProgram(self._describe_no_program(contents.sources, replaced))
        data = {name: each for name, each in contents.data.items() if name not in self.fixed_data}
        replaced += [name for name, each in contents.data.items() if self.fixed_data.get(name, each) != each]
        clashing = find_clashing(data, (path for file in self._assignment.data for path in file.paths))
        data = {name: each for name, each in data.items() if name not in clashing}
        uploads = dict(self._uploads)
        files: dict[str, Content] = {self._assignment.source_root + name: own[name] for name in own}
        files |= encode_files(data, uploads)
        supplied = self._supplied_files(own, files, unlocked)
        if runners := self._find_runners(own):
            notes.append(
                f"{abbreviate(sorted(runners))} ignored: it names a test class, and no test needs it"
            )
        stubs = protection.create_stubs(self._assignment, self._policy.namesakes, own.values())
        if replaced:
            notes.append(f"{', '.join(replaced)} ignored: the assignment provides its own version")
        if clashing:
            notes.append(f"{abbreviate(sorted(clashing))} ignored: a file and a folder have the same name")
        if added := self._find_added_data(data):
            notes.append(f"{abbreviate(added)} is in a folder of the assignment, where the tests may read it")
        if stubs:
            notes.append(f"{abbreviate([*stubs])} is missing, and the JDK's class does not count")
        if in_jars := protection.create_jar_stubs(self._assignment, self._policy.in_jars, own.values()):
            notes.append(f"{abbreviate([*in_jars])} is missing, and the jar's class does not count")
        if jars := [name for name in contents.jars if self._is_students_jar(name.rpartition("/")[2])]:
            notes.append(f"{abbreviate(jars)} ignored: only the assignment's jars are on the class path")
        tests = [{**supplied, **stubs, **in_jars, **self._unit_tests}] if self._assignment.tests else []
        if self._visible:
            tests.append(self._visible.select_files(tests[0], own.values()))
        left_out = {self._assignment.source_root + name for name in runners}
        program = {name: each for name, each in files.items() if name not in left_out}
        units = [self._unit_task(program, each, uploads) for each in tests]
        if runners and units and self._common.uses is not UNSET:
            units[-1] = attrs.evolve(units[-1], with_runners=self._unit_task(files, tests[-1], uploads))
        return [*units, *self._visible_case_tasks(files, supplied, uploads)], tuple(notes)

    def _select_own(
        self, sources: Mapping[str, str], unlocked: Collection[str]
    ) -> tuple[dict[str, str], list[str], list[str]]:
        """Return the sources to send, the names of changed locked ones, and remarks on the others."""
        own = {}
        tests = {}
        replaced = []
        notes = []
        released = list_classes(each.text for each in self._assignment.locked if each.name in unlocked)
        reserved = self._reserved.keys() - released
        for name, text in sources.items():
            declarations = read_declarations(text)
            if originals := {self._reserved[each] for each in declarations.names() & reserved}:
                if originals != {fingerprint(text)}:
                    replaced.append(name)
            elif len(self._assignment.source_root + name) > FILE_NAME_CHARACTERS_MAX:
                notes.append(f"{name[:_SHOWN_MAX]}... ignored: shorten the name of its package or class")
            elif not self._is_students_test(name, text):
                own[name] = text
            elif name not in self._unit_tests:
                tests[name] = text
        if tests and (used := find_used(tests, set().union(*map(find_identifiers, own.values())))):
            notes.append(f"{abbreviate(used)} ignored as a test: move what other classes need out of it")
        return own, replaced, notes

    def _describe_no_program(self, sources: Mapping[str, str], replaced: Iterable[str]) -> str:
        message = f"there are only tests and provided classes: {abbreviate([*sources])}"
        if locked := sorted(list_classes(sources[name] for name in replaced) & self._reserved.keys()):
            return f"{message}. The assignment has {abbreviate(locked)}: remove or rename yours"
        return message

    def _find_runners(self, own: Mapping[str, str]) -> set[str]:
        """Return the sources that would stop protected tests, and that these do not reach."""
        if not self._policy.is_protected or not self._assignment.tests:
            return set()
        supplied = (find_words(each.text) for each in self._assignment.locked)
        return find_runners(
            own, self._test_classes, self._policy.select_public(self._test_words.union(*supplied))
        )

    def run(self, tasks: Sequence[Task]) -> Rounds[list[RunResult]]:
        """Run the tasks of a submission, and return the result that counts for each."""
        return gather(
            [run_cases(task, task.complete) if task.complete else self._run_task(task) for task in tasks]
        )

    def _run_task(self, task: Task) -> Rounds[RunResult]:
        """Run a task. If protected tests refuse it for an API, run it again in a way that lets them run.

        Only such a submission needs a worker that knows stubs, so grading goes on during an update.
        """
        result = yield from self._run_with_names(task)
        tests = task.request.unit_tests
        sources = select_sources(task.request.files)
        if isinstance(tests, bool) or not result.unverified:
            return result
        excused: list[Reason] = []
        while self._policy.is_protected and not self._policy.is_strict:
            reasons = result.unverified or ()
            unchanged = self._starter.find_unchanged(sources, reasons)
            if not unchanged or len(unchanged) == len(sources):
                break
            excused += [
                replace(each, allowed=True, is_starter=True) for each in reasons if each.file in unchanged
            ]
            sources = {name: text for name, text in sources.items() if name not in unchanged}
            files = {name: each for name, each in (task.request.files or {}).items() if name not in unchanged}
            originals = {original.name: original.text for original in unchanged.values()}
            tests = replace(tests, files={**originals, **(tests.files or {})})
            task = self._vary(task, replace(task.request, files=files, unit_tests=tests))
            result = yield from self._run_with_names(task)
        result = self._mark_starter(result, sources)
        if self._environment.forbidden_stubs and self._policy.needs_stubs(result):
            task = self._vary(task, replace(task.request, unit_tests=replace(tests, on_forbidden="stub")))
            result = self._mark_starter((yield from self._run_with_names(task)), sources)
        return replace(result, unverified=(*(result.unverified or ()), *excused)) if excused else result

    def _mark_starter(self, result: RunResult, sources: Mapping[str, str]) -> RunResult:
        if not result.unverified:
            return result
        has_errors = result.compilation is not None and ": error:" in result.compilation.text
        return replace(
            result, unverified=self._starter.mark(sources, result.unverified, has_errors=has_errors)
        )

    def _vary(self, task: Task, request: RunRequest) -> Task:
        return attrs.evolve(task, request=request, key=self._hash_unit_tests(request))

    def _run_with_names(self, task: Task) -> Rounds[RunResult]:
        """Run a task. If its classes clash with others, run it again with the students' classes named."""
        first = yield from run_task(task)
        request = task.request
        tests = task.request.unit_tests
        if isinstance(tests, bool) or tests.submitted_classes is not UNSET:
            return first
        if not protection.find_clashes(first):
            return first
        named = replace(request, unit_tests=self._policy.name_classes(tests))
        (second,) = yield [self._vary(task, named)]
        sources = select_sources(request.files).values()
        declared = {name for text in sources for name in read_declarations(text).types}
        return protection.settle_clashes(self._policy, declared, first, second)

    def _find_added_data(self, names: Iterable[str]) -> list[str]:
        """Return a protected submission's files that a test may read in place of the assignment's.

        A test may list a read-only folder, and `ResourceBundle` prefers `cases_en` to `cases`.
        """
        if not (self._policy.is_protected and self._assignment.tests):
            return []
        paths = {path: file for file in self._assignment.data for path in file.paths}
        read_only = [path for path, file in paths.items() if not self._policy.is_writable(file, path)]
        folders = {f"{path.partition('/')[0]}/" for path in read_only} - {"META-INF/"}
        bundles = (f"{path.removesuffix(_BUNDLE)}_" for path in read_only if path.endswith(_BUNDLE))
        prefixes = (*folders, *bundles)
        return [name for name in names if name not in paths and name.startswith(prefixes)]

    def _is_students_jar(self, name: str) -> bool:
        is_tool = JUNIT_JAR.fullmatch(name) or name.startswith("hamcrest") or name.endswith("-wrapper.jar")
        return not is_tool and name not in self._assignment.jars

    def _is_students_test(self, name: str, text: str) -> bool:
        """Whether a source is a copy of the teacher's tests, or a test that the student wrote."""
        declarations = read_declarations(text)
        # Students who are asked for tests also write helpers, for which protected tests would refuse them.
        is_test = declarations.imports_junit and bool(
            self._assignment.faulty or declares_tests(text) or self._runs_protected_tests(text)
        )
        return name in self._unit_tests or (is_test and self.tested_names.isdisjoint(declarations.types))

    def _runs_protected_tests(self, text: str) -> bool:
        """Whether a source names a test class, as a suite does. Sending it would stop all tests."""
        return self._policy.is_protected and not self._test_classes.isdisjoint(find_identifiers(text))

    def _supplied_files(
        self, sources: Mapping[str, str], files: Mapping[str, Content], unlocked: Collection[str]
    ) -> dict[str, Content]:
        """Return the assignment's sources and data for a submission that has these sources and files."""
        declared = {name for text in sources.values() for name in read_declarations(text).types}
        locked = {each.path for each in self._assignment.locked if each.name not in unlocked}
        fallback = [
            each
            for each in self._assignment.select(Role.FALLBACK)
            if each.path in locked or not each.types & declared
        ]
        if fallback:
            fallback = find_reachable(fallback, self._test_words.union(*map(find_words, sources.values())))
        supplied: dict[str, Content] = {**self._provided, **{each.name: each.text for each in fallback}}
        data = [(file, content) for file, content in self._data if files.keys().isdisjoint(file.paths)]
        supplied |= {file.paths[0]: content for file, content in data}
        aliases = {path: content for file, content in data for path in file.paths[1:]}
        count = len(files) + len(supplied) + len(self._unit_tests)
        limit = self._environment.files_max
        # An omitted path is not read-only, so under strict tests a submission's size must not decide this.
        if (self._count_usual_files() if self._policy.is_strict else count + len(aliases)) > limit:
            aliases = {path: each for path, each in aliases.items() if path.split("/")[0] in self._test_words}
        if count + len(aliases) > limit:
            raise JobError(
                f"the submission and the assignment have {count + len(aliases)} files, and the gateway "
                f"accepts {limit}: list unused files under `leave_out` in assignment.yml"
            )
        return aliases | supplied

    def _count_usual_files(self) -> int:
        """Return the number of the assignment's paths, with room for an ordinary submission."""
        paths = sum(len(file.paths) for file in self._assignment.data)
        return paths + len(self._assignment.sources) + len(self._policy.own) + _EXTRA_FILES

    def _unit_task(self, files: dict[str, Content], tests: dict[str, Content], uploads: Uploads) -> Task:
        policy = self._policy
        unit = self._environment.unit
        # The worker guards only the tests' files, so the writable ones go with the program.
        data = self._assignment.data if policy.writable else ()
        writable = {path for file in data for path in file.paths if policy.is_writable(file, path)}
        files = files | {name: each for name, each in tests.items() if name in writable}
        tests = {name: each for name, each in tests.items() if name not in writable}
        unit_tests = UnitTestsAsked(
            files=tests, junit=tuple(unit.junit_jars), limits_per_invocation=unit.limits_per_invocation
        )
        request = replace(self._unit_common, files=files, unit_tests=policy.apply(unit_tests))

        def review(_wanted: Sequence[int], result: RunResult) -> RunResult:
            return protection.require_analysis(policy, result)

        return Task(request, self._hash_unit_tests(request), uploads, review=review)

    def _hash_unit_tests(self, request: RunRequest) -> str:
        return hash_json([self._environment.identity, _UNIT_TESTS_REVISION, request])

    def _visible_case_tasks(
        self, own: dict[str, Content], supplied: dict[str, Content], uploads: Uploads
    ) -> Iterator[Task]:
        """Yield the input/output tests without the secret files, each with the task that has them."""
        supplied = {name: each for name, each in supplied.items() if name not in self._unit_helpers}
        withheld = self._visible.withheld if self._visible else frozenset()
        public = {name: each for name, each in supplied.items() if name not in withheld}
        if self._assignment.shown is not None:  # in an exercise, no student has a secret class
            supplied = {
                name: each for name, each in supplied.items() if name in public or not name.endswith(".java")
            }
        tasks = self._cases.build(own, public, uploads)
        if len(public) == len(supplied):
            yield from tasks
            return
        for task, complete in zip(tasks, self._cases.build(own, supplied, uploads), strict=True):
            yield attrs.evolve(task, complete=complete)

    def _unit_options(self) -> RunRequest:
        options = add_unit_options(self._common, self._environment)
        junit = self._environment.unit.junit_jars
        jars = {name: add_upload(data, self._uploads) for name, data in junit.items()}
        return replace(options, jars={**(options.jars or {}), **jars} or UNSET)


def _graded_test_sources(assignment: Assignment) -> dict[str, str]:
    """Return the source of `@GradedTest` if the tests import it and the assignment lacks it."""
    imports = {name for text in assignment.tests.values() for name in find_imports(text)}
    sources = {}
    for package in _GRADED_TEST_PACKAGES:
        path = f"{package.replace('.', '/')}/GradedTest"
        is_present = any(source.name == f"{path}.java" for source in assignment.sources) or any(
            f"{path}.class".encode() in jar for jar in assignment.jars.values()
        )
        if imports & {f"{package}.GradedTest", f"{package}.*"} and not is_present:
            sources[f"{path}.java"] = _GRADED_TEST.format(package=package)
    return sources
