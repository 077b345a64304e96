"""Prepares the grading of style, from the assignment's build files and `style` in `assignment.yml`."""

from __future__ import annotations

import os
import posixpath
import time
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

import attrs
from msgspec import UNSET

from cluster.api.schemas import Runtimes
from cluster.errors import ConfigError, JobError
from cluster.limits import MIB
from cluster.projects.build import read_checkstyle_settings
from cluster.projects.checkstyle import MAIN, ROOT, TEST, CheckstyleRun, CheckstyleSettings
from cluster.projects.dependencies import DependencyError
from cluster.projects.gradle.checkstyle import LATEST_DEFAULT
from cluster.projects.layout import GRADLE, MAVEN, find_build_file
from cluster.projects.plan import plan_java
from cluster.teaching.assignments.steps.checkstyle_files import ConfigurationReader, normalize_location
from cluster.teaching.assignments.steps.checkstyle_jars import CheckstyleJars, find_checkstyle
from cluster.teaching.scoring.files.contents import read_project
from cluster.teaching.scoring.files.trees import entry_of
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.model.doubts import Answer, Doubt, Notice, confirm
from cluster.teaching.scoring.model.files import DOCUMENT_MAX
from cluster.teaching.scoring.model.settings import FILE, JavaSettings, StyleSettings
from cluster.teaching.scoring.model.style import SEVERITIES, Style, StyleRun
from cluster.teaching.scoring.parts.style.scorer import give_up
from cluster.wire.runtimes import feature_release

_LIMITS = {"cpu_s": 60, "wall_s": 120, "compile_s": 60, "memory_bytes": 256 * MIB, "output_bytes": MIB}
"""The limits of a job, where the cluster's default is lower and its maximum allows them."""

_NAMED_ELEMENTS_MAX = 30
_Roots = tuple[str, str]
"""The folders of a module's sources and of its tests, from the project's top folder."""

_ANY_JDK = 99
"""Stands for the newest JDK while the cluster reports none."""


@attrs.frozen
class _Module:
    """A module's use of Checkstyle. `top` is the folder for which `ROOT` stands."""

    name: str
    file: str
    top: Path
    settings: CheckstyleSettings


def prepare_style(assignment: Assignment, runtimes: Runtimes, java: JavaSettings) -> Assignment:
    """Return the assignment with Checkstyle's jars and configurations if it has any, or with a warning.

    Raises:
        ConfigError: style has points, and cannot be graded.
    """
    if assignment.settings.style is False or assignment.problem:
        return assignment
    warnings: list[Notice] = []
    style = None
    try:
        if modules := [
            each for name in _list_modules(assignment) if (each := _read_module(assignment, name))
        ]:
            style = _create_style(assignment, modules, runtimes, java, warnings)
        elif assignment.settings.style is not UNSET:
            raise ConfigError("no build file has Checkstyle's plugin: name a file in `style: {config: …}`")
    except (ConfigError, JobError) as error:
        warnings = [*give_up(assignment, str(error))]  # the others describe a run that does not happen
    return attrs.evolve(assignment, style=style, warnings=(*assignment.warnings, *warnings))


def _read_module(assignment: Assignment, name: str) -> _Module | None:
    """Return None if a module has no configuration, or if its build skips it and `style` is not set."""
    root = Path(assignment.folder)
    own = assignment.settings.style_settings
    is_requested = assignment.settings.style is not UNSET
    build_files = [Path(file).relative_to(root).as_posix() for file in assignment.build_files]
    file = find_build_file(name, build_files)
    top = Path(os.path.abspath(root))
    settings = None
    if file:
        try:
            top, settings = read_checkstyle_settings(root / file, root)
        except DependencyError:
            if is_requested:  # otherwise the warning of the test settings names the file
                raise
    if settings is None and own.config:
        run = CheckstyleRun("", (MAIN,), severity="warning")
        settings = CheckstyleSettings(LATEST_DEFAULT, (run,))
    if settings is None or (settings.is_skipped and not is_requested):
        return None
    folder = f"{ROOT}/{_locate_assignment(assignment, top)}"
    return _Module(name, file or FILE, top, _override(settings, own, folder))


def _list_modules(assignment: Assignment) -> Sequence[str]:
    return assignment.modules or [min((source.module for source in assignment.sources), default="")]


def _locate_assignment(assignment: Assignment, top: Path) -> str:
    """Return the assignment's folder from the top of its project, of which it may be one module."""
    return Path(os.path.relpath(Path(assignment.folder), top)).as_posix()


def _override(settings: CheckstyleSettings, own: StyleSettings, folder: str) -> CheckstyleSettings:
    """Apply the keys of `assignment.yml`, whose paths are relative to `folder`."""
    runs = list(settings.runs)
    if own.tests is not UNSET:
        runs = [
            attrs.evolve(run, folders=tuple(each for each in run.folders if each != TEST)) for run in runs
        ]
        if own.tests:  # one run is enough to check them
            runs[0] = attrs.evolve(runs[0], folders=(*runs[0].folders, TEST))
    return attrs.evolve(
        settings,
        version=own.version or settings.version,
        runs=tuple(_override_run(run, own, folder) for run in runs if run.folders),
        search_path=(folder, *settings.search_path)
        if own.config or own.suppressions
        else settings.search_path,
        error="" if own.config else settings.error,
    )


def _override_run(run: CheckstyleRun, own: StyleSettings, folder: str) -> CheckstyleRun:
    properties = dict(run.properties)
    if own.config:
        run = attrs.evolve(run, config=own.config, rules="")
        properties["config_loc"] = posixpath.dirname(f"{folder}/{own.config}".replace("\\", "/"))
    if own.suppressions:
        files = {**run.file_properties, "checkstyle.suppressions.file": own.suppressions}
        run = attrs.evolve(run, suppressions=own.suppressions, file_properties=files)
    return attrs.evolve(
        run,
        properties=properties | own.properties,
        excludes=run.excludes + own.exclude,
        severity=own.severity or run.severity,
    )


def _create_style(
    assignment: Assignment,
    modules: Sequence[_Module],
    runtimes: Runtimes,
    java: JavaSettings,
    warnings: list[Notice],
) -> Style:
    own = assignment.settings.style_settings
    has_points = bool(own.points)
    differences = list(dict.fromkeys(_check_modules(modules)))
    jars, replacement = _find_jars(modules, runtimes, has_points=has_points)
    # Nobody has asked for the default version.
    if replacement and (own.version or modules[0].settings.version != LATEST_DEFAULT):
        differences.append(replacement)
    for cause in differences if assignment.settings.style else ():
        answers = (confirm(cause.partition(", so ")[0], "Grade style in this way"), Answer("Correct that"))
        warnings.append(Doubt(cause, answers, code=codes.STYLE_SETTINGS) if has_points else cause)
    top = modules[0].top
    prefix = _as_folder(_locate_assignment(assignment, top))
    roots_by_module = {
        name: (
            prefix + _find_root(assignment, name, "src/main/java/", [Role.STUDENT, Role.FALLBACK]),
            prefix + _find_root(assignment, name, "src/test/java/", [Role.TEST]),
        )
        for name in _list_modules(assignment)
    }
    reader = ConfigurationReader(top, jars.read)
    runs = _read_runs(reader, modules, roots_by_module)
    if has_points:
        warnings += _check_runs(runs, roots_by_module, reader.severities)
    return Style(
        version=jars.version,
        jars=jars.jars,
        runs=tuple(runs),
        roots=roots_by_module,
        descriptors=_read_descriptors(assignment, prefix),
        limits=_choose_limits(runtimes),
        java=plan_java(jars.release, runtimes, default=java.version or None).version,
        has_starter=_has_starter(assignment),
    )


def _check_modules(modules: Sequence[_Module]) -> Iterator[str]:
    """Yield warnings about settings that do not apply. All modules share the first one's Checkstyle.

    Raises:
        ConfigError: a module's settings are unusable, or it belongs to another project.
    """
    first = modules[0]
    for module in modules:
        if module.settings.error:
            raise ConfigError(f"{module.file}: {module.settings.error}")
        if module.top != first.top:
            raise ConfigError(
                f"{first.file} and {module.file} are separate projects: grade each folder alone"
            )
        skipped = list(module.settings.not_applied)
        if module.settings.version != first.settings.version:
            skipped.append(f"version {module.settings.version}, because {first.file} has another")
        if skipped:
            yield f"{module.file}: not applied to Checkstyle: {', '.join(skipped[:_NAMED_ELEMENTS_MAX])}"


def _find_jars(
    modules: Sequence[_Module], runtimes: Runtimes, *, has_points: bool
) -> tuple[CheckstyleJars, str]:
    """Return the first module's version of Checkstyle with the extensions of all modules, and a warning."""
    extensions = tuple(dict.fromkeys(each for module in modules for each in module.settings.extensions))
    newest_jdk = max((feature_release(runtime.version) for runtime in runtimes.runtimes), default=_ANY_JDK)
    # Without points, a machine that is offline should not wait for Maven in each run.
    now = None if has_points else time.time()  # noqa: TID251 - compared with the time of a file
    jars, warning = find_checkstyle(modules[0].settings.version, extensions, newest_jdk, now)
    for name, content in jars.jars.items():
        if len(content) > runtimes.request.request_bytes:
            raise ConfigError(f"{name} is larger than the gateway accepts: raise its `gateway.request_bytes`")
    return jars, warning


def _read_runs(
    reader: ConfigurationReader, modules: Sequence[_Module], roots_by_module: Mapping[str, _Roots]
) -> list[StyleRun]:
    """Return each distinct run once, although several modules may inherit it."""
    runs = []
    for module in modules:
        roots = roots_by_module[module.name]
        for declared in module.settings.runs:
            folders = tuple(_locate_folder(folder, roots, module.settings) for folder in declared.folders)
            run = reader.read(declared, module.settings.search_path, folders)
            if run not in runs:
                runs.append(run)
    return runs


def _read_descriptors(assignment: Assignment, prefix: str) -> dict[str, bytes]:
    descriptors = {}
    for file in assignment.other_files:
        if file.role is Role.IGNORED and file.path.endswith("/package-info.java"):
            descriptors[prefix + file.path] = entry_of(Path(assignment.folder, file.path)).read(DOCUMENT_MAX)
    return descriptors


def _choose_limits(runtimes: Runtimes) -> dict[str, float]:
    highest = runtimes.limits_max
    raised = (name for name, wanted in _LIMITS.items() if wanted > getattr(runtimes.limits, name))
    return {name: min(_LIMITS[name], getattr(highest, name)) for name in raised}


def _as_folder(path: str) -> str:
    return "" if path == "." else f"{path}/"


def _find_root(assignment: Assignment, module: str, maven_root: str, roles: Sequence[Role]) -> str:
    """Return the layout's usual folder for sources of these roles, unless all of them are elsewhere."""
    usual = module + maven_root if assignment.layout in {MAVEN, GRADLE} else module
    own = (source for source in assignment.select(*roles) if source.module == module)
    actual = [source.path.removesuffix(source.name) for source in own if source.path.endswith(source.name)]
    return usual if not actual or usual in actual else actual[0]


def _locate_folder(folder: str, roots: _Roots, settings: CheckstyleSettings) -> str:
    folder = folder.replace(MAIN, f"{ROOT}/{roots[0]}").replace(TEST, f"{ROOT}/{roots[1]}")
    return _as_folder(normalize_location(folder, settings.search_path[0]))


def _check_runs(
    runs: Sequence[StyleRun], roots_by_module: Mapping[str, _Roots], severities: Mapping[str, str]
) -> Iterator[Doubt]:
    """Doubt settings with which violations cost nothing."""
    for run in runs:
        severity = severities[run.config]
        if severity in SEVERITIES[: SEVERITIES.index(run.severity)]:
            answers = (
                Answer("They cost points", {"style": {"severity": severity}}),
                confirm(f"{severity} in {run.config} is free", "They are only listed"),
            )
            cause = f"the checks of {run.config} have the severity `{severity}`, which costs no points"
            yield Doubt(cause, answers, code=codes.STYLE_SETTINGS)
    for root, _tests in roots_by_module.values():
        if not any(root.startswith(each) or each.startswith(root) for run in runs for each in run.folders):
            cause = f"the build does not run Checkstyle on {root}"
            answers = (confirm(cause, "Its style is free"), Answer("Add it to the plugin's sources"))
            yield Doubt(f"{cause}, so its style costs no points", answers, code=codes.STYLE_SETTINGS)


def _has_starter(assignment: Assignment) -> bool:
    """Whether the solution differs from the assignment's sources, which are then starter code."""
    solution = read_project(assignment.solution, assignment)
    return not assignment.source_texts.issuperset(solution.sources.values())
