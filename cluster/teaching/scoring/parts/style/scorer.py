"""Grades style: Checkstyle reads a submission's sources in a job that neither compiles nor runs them."""

from __future__ import annotations

import io
import zipfile
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

import attrs
import msgspec

from cluster.api.requests import Uploads, add_upload, encode_base64
from cluster.api.schemas import DataAsked, JavaAsked, LimitsAsked, RunRequest
from cluster.api.style.driver import ARCHIVE, DRIVER, read_source
from cluster.errors import ConfigError, JobError
from cluster.formatting import abbreviate, pluralize
from cluster.projects.selection import match_path
from cluster.teaching.scoring.model.assignment import Assignment, Environment
from cluster.teaching.scoring.model.part import FINDINGS_MAX, Finding, Part
from cluster.teaching.scoring.model.style import Style, StyleRun
from cluster.teaching.scoring.model.submission import Contents, Submission
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.parts.style.sources import OwnSource, SourcePlacer
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.tasks.rounds import Rounds
from cluster.teaching.scoring.tasks.task import Task, hash_json

NAME = "Style"

_PROBE = b"/** A probe. */\nclass Probe {\n}\n"
_NOT_CHECKED = "not checked, through no fault of the submission"


class _Event(msgspec.Struct, frozen=True):
    """A finding of Checkstyle. `file` is a position among the checked files."""

    file: int
    line: int
    column: int
    severity: str
    check: str
    message: str
    counts: bool

    def describe(self) -> str:
        column = f"column {self.column}: " if self.column else ""
        severity = "" if self.counts else f" ({self.severity} only)"
        return f"{column}{self.message} [{self.check}]{severity}"


class _Failure(msgspec.Struct, frozen=True):
    """A file that Checkstyle could not process. `line` has javac's first syntax error; 0 if there is none."""

    file: int
    line: int
    message: str


class _Report(msgspec.Struct, frozen=True):
    """The driver's output. `notices` are the findings whose severity is too low to count."""

    violations: int = 0
    notices: int = 0
    events: tuple[_Event, ...] = ()
    failures: tuple[_Failure, ...] = ()
    error: str = ""


def give_up(assignment: Assignment, cause: str) -> list[str]:
    """Return the note that style is not checked, if `style` asks for it. With points, raise `ConfigError`."""
    if assignment.settings.style_settings.points:
        raise ConfigError(f"style has points, and Checkstyle cannot run: {cause}")
    note = f"style is not checked: {cause}. `style: false` in assignment.yml turns Checkstyle off"
    return [note] if assignment.settings.style else []


def verify(rubric: Rubric, environment: Environment) -> Rounds[Rubric]:
    """Load each configuration on the cluster, and add style to the rubric if that succeeds; see `give_up`."""
    assignment = rubric.assignment
    style = rubric.assignment.style
    if style is None:
        return rubric
    jobs = _Jobs(style, environment)
    tasks = [jobs.build(run, {"Probe.java": _PROBE}, {}) for run in style.runs]
    probes = {task.key: (run, task) for run, task in zip(style.runs, tasks, strict=True)}.values()
    results = yield [task for _run, task in probes]
    for (run, _task), result in zip(probes, results, strict=True):
        report = _read_report(result)
        if error := report.error or next((each.message for each in report.failures), ""):
            cause = (
                f"Checkstyle {style.version} cannot load {run.config}: {error}. Correct that file, "
                "or use the version that it is written for: `style: {version: …}`, which needs Maven"
                if result.report
                else f"its job failed: {error}. Repeat the command, or ask the cluster's operator"
            )
            warnings = (*rubric.warnings, *give_up(assignment, cause))
            return attrs.evolve(rubric, assignment=attrs.evolve(assignment, style=None), warnings=warnings)
    return attrs.evolve(rubric, parts={**rubric.parts, NAME: assignment.settings.style_settings.points})


class StyleScorer:
    """Runs a job for each configuration that applies to some of a submission's sources."""

    def __init__(self, rubric: Rubric, environment: Environment) -> None:
        assert rubric.assignment.style is not None  # noqa: S101 (for the type checker)
        self._style = rubric.assignment.style
        self._settings = rubric.assignment.settings.style_settings
        self._placer = SourcePlacer(rubric.assignment, self._style, rubric.policy)
        self._jobs = _Jobs(self._style, environment)

    def score(self, submission: Submission, contents: Contents) -> Rounds[Part]:
        """Return the violations of a submission, and its points."""
        try:
            sources = self._placer.place(submission.files, contents)
        except JobError as error:
            return self._create_part(0, f"not checked: {error}")
        others = {**self._style.descriptors, **{path: each.content for path, each in sources.items()}}
        tasks, files = [], []
        for run in self._style.runs:
            if paths := [path for path in sorted(sources) if _applies(run, path, sources[path])]:
                checked = {path: sources[path].encode(run.encoding) for path in paths}
                tasks.append(self._jobs.build(run, checked, others))
                files.append([sources[path] for path in paths])
        results = yield tasks
        part = self._assess([*zip(map(_read_report, results), files, strict=True)])
        failures = (each.verdict for each in results if each.verdict != Verdict.OK)
        return attrs.evolve(part, job_verdict=next(failures, None))

    def _assess(self, reports: Sequence[tuple[_Report, Sequence[OwnSource]]]) -> Part:
        if error := next((report.error for report, _files in reports if report.error), ""):
            return self._create_part(None, _NOT_CHECKED, trouble=f"Checkstyle failed: {error}")
        count = sum(report.violations for report, _files in reports)
        notices = sum(report.notices for report, _files in reports)
        failures = [(files[each.file].name, each) for report, files in reports for each in report.failures]
        events = [(files[each.file].name, each) for report, files in reports for each in report.events]
        listed = sorted(events, key=lambda each: not each[1].counts)[:FINDINGS_MAX]
        listed.sort(key=lambda each: (each[0], each[1].line, each[1].column))
        findings = [Finding(name, event.line, event.describe()) for name, event in listed]
        summary = pluralize(count, "violation") if count else "no violations"
        if notices:
            summary += f", and {pluralize(notices, 'notice')}"
        details = [f"The first {len(listed)} are listed."] if len(listed) < count + notices else []
        points: float | None = max(0.0, self._settings.points - count * self._settings.penalty)
        trouble = ""
        if unparsed := [name for name, failure in failures if not failure.line]:
            version = self._style.version
            cause = next(each.message for _name, each in failures if not each.line)
            details.append(f"Checkstyle {version} cannot process {abbreviate(unparsed)}: {_NOT_CHECKED}.")
            trouble = (
                f"Checkstyle {version} cannot process {abbreviate(unparsed)}, although javac accepts the "
                f"syntax ({cause}): set a newer `style: {{version: …}}` in assignment.yml, which needs Maven"
            )
            # Neither guess is safe: full points would reward code that hides its violations from the parser.
            points = None if points else points
        if broken := [f"{name}:{failure.line}" for name, failure in failures if failure.line]:
            details.append(f"Not checked, because of a syntax error: {abbreviate(broken)}.")
            points = 0
            summary = summary if count else "a syntax error"
        if not any(each.is_work for _report, files in reports for each in files):
            points = 0
            summary = "no code of your own"
        return self._create_part(points, summary, details=(*details,), findings=(*findings,), trouble=trouble)

    def _create_part(self, points: float | None, summary: str, **details: Any) -> Part:
        maximum = self._settings.points
        return Part(NAME, points if maximum else 0.0, maximum, summary, **details)


class _Jobs:
    """Builds the tasks. Only the driver is a source, and the class path has nothing of a submission."""

    def __init__(self, style: Style, environment: Environment) -> None:
        self._identity = environment.identity
        self._uploads: Uploads = {}
        self._common = RunRequest(
            jars={name: add_upload(data, self._uploads) for name, data in style.jars.items()},
            limits=LimitsAsked(**style.limits),
            java=JavaAsked(version=style.java or environment.java.version),
        )

    def build(self, run: StyleRun, checked: Mapping[str, bytes], others: Mapping[str, bytes]) -> Task:
        """Return the task that checks some files. The `others` are only present, as for `JavadocPackage`."""
        archive = io.BytesIO()
        with zipfile.ZipFile(archive, "w") as file:
            for path, content in {**others, **checked, **run.files}.items():
                file.writestr(zipfile.ZipInfo(path), content, zipfile.ZIP_DEFLATED, 1)
        settings = (run.config, run.suppressions, run.encoding, run.severity, run.ignored, str(FINDINGS_MAX))
        packed = DataAsked(base64=encode_base64(archive.getvalue()))
        request = msgspec.structs.replace(
            self._common,
            files={DRIVER: read_source(DRIVER), ARCHIVE: packed},
            args=(*settings, *(text for entry in run.properties.items() for text in entry)),
            stdin="".join(f"{path}\n" for path in checked),
        )
        key = hash_json([self._identity, request])
        return Task(request, key, self._uploads, review=_keep_report, is_optional=True)


def _keep_report(_wanted: Sequence[int], result: ProgramOutcome) -> ProgramOutcome:
    """Keep the whole output of a finished job. A failed one keeps its run, and is therefore not cached."""
    if result.verdict == Verdict.OK and result.runs:
        return ProgramOutcome(Verdict.OK, report=result.runs[0].stdout.rstrip("\n").rpartition("\n")[2])
    return result


def _read_report(result: ProgramOutcome) -> _Report:
    try:
        return msgspec.json.decode(result.report, type=_Report)
    except msgspec.DecodeError:
        texts = [result.message, *(run.message or run.stderr for run in result.runs)]
        texts += [result.compiler_text, result.verdict]
        return _Report(error=" ".join(next(filter(None, texts), "no result").split())[:300])


def _applies(run: StyleRun, path: str, source: OwnSource) -> bool:
    def matches(patterns: Iterable[str], folder: str) -> bool:
        parts = path.removeprefix(folder).split("/")
        return any(match_path(each.replace("\\", "/"), parts) for each in patterns)

    return not (run.skips_tests and source.is_test) and any(
        path.startswith(folder)
        and matches(run.includes or ["**"], folder)
        and not matches(run.excludes, folder)
        for folder in run.folders
    )
