"""One run of a project's tests: finds those that are wanted in each module, and runs them."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from pathlib import Path
from typing import Any

import attrs
import msgspec
from msgspec.structs import replace

from cluster.api.compile_only import ADDED_BYTES
from cluster.api.schemas import SOURCE_ENDING, JavaAsked, LimitsAsked, RunRequest, Runtimes
from cluster.cli.announcements import Announcer, select_named
from cluster.cli.class_path import build_class_path, fetch_runtimes
from cluster.cli.interrupt import awaited
from cluster.cli.jdk_wait import explain_jdk_wait
from cluster.cli.project_tests import ModuleFiles, read_module_files
from cluster.cli.source_finder import find_sources
from cluster.cli.sources import read_source
from cluster.cli.testing.class_runs import ClassRuns
from cluster.cli.testing.console import Console
from cluster.cli.testing.io_cases import Cases
from cluster.cli.testing.io_files import find_pairs, remove_files
from cluster.cli.testing.io_jobs import GROUP
from cluster.cli.testing.partition import Partition
from cluster.cli.testing.report import Sources
from cluster.cli.testing.schedule import Schedule
from cluster.cli.testing.settings import SETTINGS_FILE, can_read_settings, read_project_settings
from cluster.cli.testing.suite import Suite
from cluster.errors import JobError
from cluster.formatting import abbreviate, pluralize
from cluster.io_tests.case_files import Pair
from cluster.io_tests.dialogs import has_dialogs, lacks_screen
from cluster.limits import MIB
from cluster.projects.boundary import check_readable
from cluster.projects.layout import PLAIN
from cluster.projects.model import Module, Project, find_project_folder, list_files, read_project
from cluster.projects.plan import JavaPlan, plan_java, plan_jvm_options, plan_limits
from cluster.projects.settings import BuildSettings
from cluster.projects.skipped_paths import describe_skipped_paths
from cluster.source.declarations import read_declarations
from cluster.source.junit_source import declares_tests
from cluster.source.name_patterns import describe_mismatch, is_named, matches, outermost
from cluster.source.timeouts import find_timeouts
from cluster.text_files import decode_source

LIMITS = {"wall_s": 60, "cpu_s": 30, "compile_s": 60, "memory_bytes": 512 * MIB, "output_bytes": 8 * MIB}
"""Limits of each test: those for one small program are too tight for a project."""

_LANGUAGES = {".kt": "Kotlin", ".groovy": "Groovy", ".scala": "Scala"}


class Options(msgspec.Struct, frozen=True):
    """The options of the command.

    Attributes:
        java: the request's fields of that name.
        groups: the number of groups, each with its own JVM.
    """

    path: Path
    patterns: tuple[str, ...]
    limits: Mapping[str, float]
    java: Mapping[str, Any]
    libraries: Sequence[str]
    jars: Sequence[Path]
    coordinates: Sequence[str]
    main_class: str
    no_share_jvm: bool = False
    compile_only: bool = False
    groups: int = 1
    announcer: Announcer = msgspec.field(default_factory=Announcer)


def find_folder(path: Path) -> Path:
    """Return the folder of a path's project; for a source in no project, the root of its package."""
    if folder := find_project_folder(path):
        return folder
    if path.is_dir():
        return path
    package = read_declarations(read_source(path)).folder if path.suffix == SOURCE_ENDING else ""
    if package and f"{path.absolute().parent.as_posix()}/".endswith(f"/{package}"):
        root = path.absolute().parents[package.count("/")]
        return root if path.is_absolute() else Path(os.path.relpath(root))
    return path.parent


class ProjectRun:
    """The tests that a command line asks for."""

    def __init__(self, options: Options, find_gateway: Callable[[], str], console: Console) -> None:
        """Read the project; raise JobError or ConfigError if that fails."""
        self._options = options
        self._find_gateway = find_gateway
        self._console = console
        self._project = read_project(find_folder(options.path))
        self._place = self._project.path_of(options.path) or "."
        self._declared: set[str] = set()
        self._settings = read_project_settings(
            self._project.folder,
            lambda text: console.note(f"warning: {text}"),
            main_class=options.main_class,
            share_jvm=not options.no_share_jvm,
        )

    def run(self) -> None:
        """Run the tests, and give their results to the console.

        Raises:
            JobError: no test is found, or the gateway refuses a request.
        """
        project = self._project
        console = self._console
        patterns = self._options.patterns
        if self._options.compile_only:
            with explain_jdk_wait(self._find_gateway):
                self._compile()
            return
        settings = self._settings
        modules = [remove_files(module, settings.is_left_out) for module in project.modules]
        found = [(module, find_pairs(project, module, settings)) for module in modules]
        paths = [path for module, pairs in found for path in self._list_test_files(module, pairs)]
        wanted = set(filter(self._is_named, paths))
        if not wanted and (strays := describe_stray_tests(project, self._is_named)):
            raise JobError("; ".join(strays))
        for line in describe_stray_tests(project, self._is_named if wanted else bool):
            console.note(f"warning: {line}")
        # A path without tests, such as a source or the build file, stands for its project.
        wanted = wanted or set(paths)
        for module, pairs in found:
            if not wanted.isdisjoint(self._list_test_files(module, pairs)):
                narrowed = self._narrow(remove_files(module, set(_list_files(pairs)).__contains__))
                with explain_jdk_wait(self._find_gateway):
                    self._run_module(narrowed, pairs, wanted)
        if console.errors:
            return
        if not console.tests:
            raise JobError(
                describe_mismatch(patterns, self._declared)
                if patterns and paths
                else f"there are no tests in {os.path.abspath(self._options.path)}: "
                "write JUnit methods with @Test, or pairs of files such as 1.in and 1.out"
            )
        for pattern in patterns:
            if not any(matches(pattern, test.test_class, test.name) for test in console.tests):
                console.errors.append(describe_mismatch([pattern], self._declared))

    def _list_test_files(self, module: Module, pairs: Sequence[Pair]) -> list[str]:
        """The `tests` of assignment.yml belong to the first module with sources."""
        first = next((each for each in self._project.modules if each.sources), module)
        has_inline_tests = self._settings.has_own_tests and module.folder == first.folder
        return [*module.tests, *_list_files(pairs), *([SETTINGS_FILE] if has_inline_tests else [])]

    def _compile(self) -> None:
        """Compile each module with its tests."""
        modules = [module for module in self._project.modules if module.sources or module.tests]
        if not modules:
            raise JobError(f"there are no Java sources in {os.path.abspath(self._options.path)}")
        for module in modules:
            files = self._read_files(replace(module, data=()))
            suite = self._create_suite(files, self._read_build(module))
            sources = Sources({**files.sources, **files.tests}, files.origins)
            partition = Partition(files, self._runtimes.request.source_bytes - ADDED_BYTES)
            classes = [name for text in sources.texts.values() for name in read_declarations(text).names()]
            for _classes, part in partition.split(classes):
                results = replace(suite, files=part).compile()
                if not self._console.collect("compiling", results, sources, bool):
                    return

    def _read_files(self, module: Module, cases: Sequence[Pair] = ()) -> ModuleFiles:
        """Read a module. Announce its data, and the other files that are outside the command's path."""
        options = self._options
        has_libraries = bool(
            options.libraries or self._settings.libraries or options.jars or options.coordinates
        )
        confirm = bool if self._place == "." else options.announcer.confirm
        files = read_module_files(self._project, module, has_libraries=has_libraries, confirm=confirm)
        code = [*files.origins.values(), *(self._project.folder / path for path in _list_files(cases))]
        resources = {*files.data_origins} - {self._project.folder / path for path in module.data}
        named = select_named([*code, *resources, *files.class_path], [options.path])
        options.announcer.skip([*options.jars, *named])
        options.announcer.announce(code)
        if not options.compile_only:
            options.announcer.announce(files.data_origins)
        return files

    def _is_named(self, path: str) -> bool:
        return self._place == "." or f"{path}/".startswith(f"{self._place}/")

    def _narrow(self, module: Module) -> Module:
        """For a test in a plain folder, keep only the sources that it needs: others may not even compile."""
        project = self._project
        if project.layout.name != PLAIN or project.layout.main_roots or self._place not in module.tests:
            return module
        file = project.folder / self._place
        needed = {self._place, *map(project.path_of, find_sources({file: read_source(file)}, {}))}
        return replace(
            module,
            sources=tuple(path for path in module.sources if path in needed),
            tests=tuple(path for path in module.tests if path in needed),
        )

    def _run_module(self, module: Module, pairs: Sequence[Pair], wanted: set[str]) -> None:
        project = self._project
        options = self._options
        console = self._console
        unwanted = {pair.name for pair in pairs if wanted.isdisjoint(pair.paths)}
        has_inline_tests = SETTINGS_FILE in wanted and SETTINGS_FILE in self._list_test_files(module, pairs)
        cases = None
        if len(unwanted) < len(pairs) or has_inline_tests:
            cases = self._settings.read_cases(project, pairs, with_own_tests=has_inline_tests)
        selected = {
            name
            for name in (cases.names if cases else ())
            if name not in unwanted and is_named(options.patterns, GROUP, name)
        }
        files = self._read_files(module, [pair for pair in pairs if pair.name in selected])
        build = self._read_build(module)
        if options.patterns or self._place in module.tests:
            build = build.without_names()
        names = {name for name in files.tests if project.path_of(files.origins[name]) in wanted}
        schedule = Schedule(files.tests, names, build, options.patterns)
        self._declared |= schedule.names
        if not schedule.may_have_suite:
            self._note_excluded(module, schedule)
        if schedule.classes or selected:
            suite = self._create_suite(replace(files, tests=schedule.deselect()), build)
            sources = Sources({**files.sources, **files.tests}, files.origins)
            total = sum(schedule.classes.values()) + len(selected)
            can_continue = self._run_classes(suite, ClassRuns(schedule, console, sources, total))
            if can_continue and cases and selected:
                self._run_cases(suite, cases, selected, sources)
        # A suite can run excluded tests. Only its results show which, and an error leaves that unknown.
        if schedule.may_have_suite and not console.errors:
            self._note_excluded(module, schedule)

    def _note_excluded(self, module: Module, schedule: Schedule) -> None:
        if excluded := schedule.list_excluded():
            classes = abbreviate(sorted({outermost(test.test_class) for test in excluded}))
            self._console.note(
                f"note: {module.build_file} excludes {pluralize(len(excluded), 'test')} of {classes}"
            )

    def _run_classes(self, suite: Suite, runs: ClassRuns) -> bool:
        """Return False if further tests can't run either."""
        partition = Partition(suite.files, self._runtimes.request.source_bytes)
        if partition.is_needed:
            self._console.note(
                "note: the sources exceed gateway.source_bytes: only those that tests use are compiled"
            )
        for group in runs.schedule.split_batches(self._options.groups):
            for classes, files in partition.split(group):
                if not runs.run(replace(suite, files=files), classes):
                    return False
        if missing := runs.schedule.list_missing():
            self._console.errors.append(f"JUnit ignored all tests of {abbreviate(missing)}")
        return True

    def _run_cases(self, suite: Suite, cases: Cases, names: set[str], sources: Sources) -> None:
        console = self._console
        results = cases.run(suite, self._runtimes, names)
        console.collect(
            f"running {pluralize(len(names), 'test')} by input and output", results, sources, bool
        )
        is_headless = any(test.test_class == GROUP and lacks_screen(test.message) for test in console.tests)
        is_unanswered = is_headless and not self._settings.answers_dialogs
        if is_unanswered and has_dialogs(suite.files.sources.values()) and can_read_settings():
            console.note(
                f"hint: To answer dialogs with the tests' input, write `dialogs: console` in {SETTINGS_FILE}"
            )

    def _read_build(self, module: Module) -> BuildSettings:
        if not module.build_file:
            return BuildSettings()
        from cluster.projects.build import read_build_settings  # slow to import

        build = read_build_settings(self._project.folder / module.build_file, self._project.folder)
        for warning in build.warnings:
            self._console.note(f"warning: {warning}")
        return build

    def _create_suite(self, files: ModuleFiles, build: BuildSettings) -> Suite:
        options = self._options
        runtimes = self._runtimes
        stated = self._settings.java
        given = {**stated, **options.java}
        if "properties" in stated:
            given["properties"] = {**stated["properties"], **options.java.get("properties", {})}
        limits = {**self._settings.limits, **options.limits}
        release = self._project.layout.java_release
        java = plan_java(release, runtimes, preview=build.preview)
        if java.is_missing and "version" not in given:
            java = attrs.evolve(java, version=java.available[-1])
            self._console.note(
                f"warning: the project needs Java {release}, and the cluster's newest is {java.version}"
            )
        timeout_s = find_timeouts(list(files.tests.values()), build.timeout_s).longest_s
        sources = [*files.sources.values(), *files.tests.values()]
        request = RunRequest(
            limits=LimitsAsked(**choose_limits(build, timeout_s, runtimes, limits)),
            java=JavaAsked(**choose_java(java, build, sources, given)),
            libraries=tuple(dict.fromkeys((*options.libraries, *self._settings.libraries))),
        )
        jars = build_class_path(options.jars, options.coordinates, (), files.class_path)
        options.announcer.announce(jars)
        return Suite(self._find_gateway(), files, request, jars)

    @cached_property
    def _runtimes(self) -> Runtimes:
        return awaited(lambda: fetch_runtimes(self._find_gateway()))


def _list_files(cases: Sequence[Pair]) -> list[str]:
    return [path for case in cases for path in case.paths]


def choose_limits(
    build: BuildSettings, timeout_s: float, runtimes: Runtimes, given: Mapping[str, float]
) -> dict[str, float]:
    """Return `limits` of a request. Only the `given` ones may exceed the cluster's maximums."""
    cpu_s = given.get("cpu_s", max(LIMITS["cpu_s"], runtimes.limits.cpu_s))
    minimum = {**LIMITS, "wall_s": max(LIMITS["wall_s"], 2 * cpu_s)}
    return plan_limits(build, timeout_s, runtimes, minimum=minimum) | dict(given)


def choose_java(
    java: JavaPlan, build: BuildSettings, sources: Iterable[str], given: Mapping[str, Any]
) -> dict[str, Any]:
    """Return `java` of a request: the options of the build, unless the command line has `given` others."""
    fields = plan_jvm_options(build, sources)
    if "version" not in given:
        fields |= java.fields
    if build.parameters:
        fields["parameters"] = True
    if build.preview:
        fields["preview"] = True
    properties = {**fields.get("properties", {}), **given.get("properties", {})}
    return {**fields, **given, "properties": properties} if properties else {**fields, **given}


def describe_stray_tests(project: Project, is_named: Callable[[str], bool]) -> list[str]:
    """Return a line for each reason why tests among the named paths do not run, with their files."""
    files: dict[str, list[str]] = {}
    for path, reason in _find_stray_tests(project, is_named):
        files.setdefault(reason, []).append(str(project.folder / path))
    lines = [f"the tests in {abbreviate(names)} do not run: {reason}" for reason, names in files.items()]
    return [
        *lines,
        *describe_skipped_paths(project.folder, lambda path: not project.layout.is_build_output(path)),
    ]


def _find_stray_tests(project: Project, is_named: Callable[[str], bool]) -> Iterator[tuple[str, str]]:
    layout = project.layout
    known = {path for module in project.modules for path in module.tests}
    for file in list_files(project.folder):
        path = file.relative_to(project.folder).as_posix()
        if path in known or not is_named(path) or layout.is_build_output(path) or layout.is_resource(path):
            continue
        if file.suffix in _LANGUAGES:
            if path.startswith(layout.test_roots) or layout.in_module(path).startswith("src/test/"):
                yield path, f"{_LANGUAGES[file.suffix]} is not supported"
        elif file.suffix == SOURCE_ENDING:
            try:
                text = decode_source(check_readable(file).read_bytes()).text
            except OSError:  # the run does not need this file
                continue
            if read_declarations(text).imports_junit and declares_tests(text):
                yield path, "move them to a folder of the project's tests"
