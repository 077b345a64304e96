"""Input/output tests: pairs of files such as `1.in` and `1.out`, by the names that `grade` knows."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path
from posixpath import dirname

import attrs
from msgspec import UNSET
from msgspec.structs import replace

from cluster.api.requests import Content, encode_base64, encode_files
from cluster.api.schemas import (
    EMPTY_FOLDER,
    TEST_NAME_CHARACTERS_MAX,
    RunRequest,
    RunResult,
    TestInput,
    UnitTestResult,
)
from cluster.cli.sources import read_files, read_source
from cluster.errors import ConfigError, JobError
from cluster.limits import MIB
from cluster.projects.case_files import Pair, drop_written, is_expected_file, pairs_of
from cluster.projects.data_files import NamedPaths, is_document
from cluster.projects.layout import PLAIN
from cluster.projects.model import Module, Project
from cluster.source.java_text import find_literals
from cluster.teaching.assignments.cases import CaseReader
from cluster.teaching.scoring.model.assignment import Case
from cluster.teaching.scoring.model.settings import FILE, CompareSettings, Settings, read_settings
from cluster.teaching.scoring.points.java_names import collect_words
from cluster.teaching.scoring.points.legacy_text import (
    convert_expected,
    convert_text,
    expects_legacy_text,
    is_legacy,
)
from cluster.teaching.scoring.points.output_files import can_share_job, compare_content, compare_files
from cluster.wire.jobs import TestVerdict, Verdict

GROUP = "io"
"""Takes the place of the class in the name of such a test."""

BATCH_TESTS = 10
BATCH_BYTES = 4 * MIB

_FOLDER_MAKERS = frozenset({"mkdir", "mkdirs", "createDirectory", "createDirectories"})
_VERDICTS = {
    Verdict.OK: TestVerdict.PASSED,
    Verdict.WRONG_ANSWER: TestVerdict.FAILED,
    Verdict.TIME_LIMIT: TestVerdict.TIME_LIMIT,
    Verdict.MEMORY_LIMIT: TestVerdict.MEMORY_LIMIT,
    Verdict.OUTPUT_LIMIT: TestVerdict.OUTPUT_LIMIT,
}


def read_file_settings(folder: Path, warn: Callable[[str], None]) -> Settings:
    """Return `dialogs`, `input_file` and `output_file` of the assignment.yml, and warn of the rest."""
    path = folder / FILE
    if not path.exists():
        return Settings()
    try:
        settings = read_settings(read_files({FILE: path})[FILE])
    except (ConfigError, JobError) as error:
        warn(f"{FILE} is ignored: {error}")
        return Settings()
    used = Settings(
        input_file=settings.input_file, output_file=settings.output_file, dialogs=settings.dialogs
    )
    if used != settings:
        warn(
            f"{FILE} is ignored, except `dialogs`, `input_file` and `output_file`: "
            "only javacluster grade reads the rest"
        )
    return used


def find_cases(project: Project, module: Module, settings: Settings) -> list[Pair]:
    """Return a module's input/output tests. Files that its sources open are data, as are a build's resources.

    Raises:
        ConfigError: an input has no output, or several, and the module has no other tests.
    """
    resources = (*module.resources.values(), *module.test_resources.values())
    is_loose = project.layout.name == PLAIN or not module.tests
    written = settings.output_paths
    paths = [*module.data, *(resources if is_loose else ())]
    paths = [path for path in paths if not is_document(path) or is_expected_file(path, written)]
    if not paths or not module.sources:
        return []
    texts = (read_source(project.folder / path) for path in (*module.sources, *module.tests))
    names = {path: path.removeprefix(module.folder) for path in paths}
    named = NamedPaths({literal for text in texts for literal in find_literals(text)}, set(names.values()))
    paths = [path for path in paths if not named.has(names[path])]
    find_pairs = partial(pairs_of, judged=bool(module.tests), written=written)
    try:
        pairs = find_pairs(drop_written(paths, settings.named_output_paths, find_pairs))
    except ConfigError:
        if module.tests:  # beside unit tests, such files need not be tests
            return []
        raise
    return [pair for pair in pairs if pair.output or pair.files]


def remove_cases(module: Module, cases: Sequence[Pair]) -> Module:
    """Return a module without the files of these tests, which its program does not get."""
    paths = {path for case in cases for path in case.paths}

    def keep(resources: Mapping[str, str]) -> dict[str, str]:
        return {name: path for name, path in resources.items() if path not in paths}

    return attrs.evolve(
        module,
        data=tuple(path for path in module.data if path not in paths),
        resources=keep(module.resources),
        test_resources=keep(module.test_resources),
    )


@attrs.frozen
class LoadedCase:
    """A test with the contents of its files."""

    case: Case

    @property
    def name(self) -> str:
        """The test's name."""
        return self.case.name

    @property
    def size(self) -> int:
        """Bytes of its input and outputs."""
        return len(self.case.stdin) + sum(len(each or b"") for each in self.case.expected_outputs)

    def encode(self) -> TestInput:
        """Return the test for a request."""
        case = self.case
        return TestInput(
            name=case.name[:TEST_NAME_CHARACTERS_MAX],
            args=case.args,
            stdin_base64=encode_base64(b"" if case.input_path else case.stdin),
            expected_base64=UNSET if case.expected is None else encode_base64(case.expected),
        )

    def describe(self, run: RunResult) -> UnitTestResult:
        """Return a run of this test in the form of a unit test's result."""
        verdict = _VERDICTS.get(run.verdict, TestVerdict.ERROR)
        if verdict is TestVerdict.FAILED and self._prints_converted_text(run):
            verdict = TestVerdict.PASSED
        differs = verdict is TestVerdict.FAILED
        remarks = run.stderr.partition("Exception in thread ")[0]
        result = UnitTestResult(
            test_class=GROUP,
            name=self.name,
            display_name=self.name,
            tags=(),
            verdict=verdict,
            message="" if verdict is TestVerdict.PASSED else run.message,
            expected=(self.case.expected or b"").decode(errors="replace") if differs else None,
            actual=(run.stdout or run.value or "") if differs else None,
            trace=run.stderr.removeprefix(remarks),
            stdout="" if differs or verdict is TestVerdict.PASSED else run.stdout + remarks,
            wall_s=run.wall_s,
            points=0.0,
            points_max=0.0,
            stderr=(remarks or UNSET) if differs else UNSET,
            stack=run.stack,
        )
        if verdict is not TestVerdict.PASSED:
            return result
        written = {file.name: file.data for file in run.files or ()}
        case = self.case
        if expects_legacy_text(case):
            case = convert_expected(case)
            written = {path: convert_text(content) for path, content in written.items()}
        message = compare_files(case.output_files, written, run.files_omitted or (), CompareSettings())
        if not message:
            return result
        return replace(result, verdict=TestVerdict.FAILED, message=message, stdout=run.stdout + remarks)

    def _prints_converted_text(self, run: RunResult) -> bool:
        """Whether a run differs only in the way that the expected output was saved, which `grade` accepts."""
        expected = self.case.expected or b""
        if not is_legacy(expected) or run.stdout_truncated:
            return False
        return not compare_content(convert_text(expected), run.stdout.encode(), CompareSettings())


def list_output_folders(top: Path, settings: Settings, sources: Iterable[str]) -> dict[str, bytes]:
    """Return the placeholders for those folders of output files that the project has.

    A program that creates folders gets none: it may have left them, and may fail if they exist.
    """
    folders = {dirname(path) for path in settings.output_paths}
    present = [folder for folder in sorted(folders) if folder and os.path.isdir(top / folder)]
    if not present or not _FOLDER_MAKERS.isdisjoint(collect_words(sources)):
        return {}
    return {f"{folder}/{EMPTY_FOLDER}": b"" for folder in present}


def prepare_request(cases: Sequence[LoadedCase], files: Mapping[str, Content]) -> RunRequest:
    """Return the request of some tests. A file from an earlier run must not pass for their output."""
    outputs = tuple(file.path for file in cases[0].case.output_files)
    inputs = {each.case.input_path: each.case.stdin for each in cases if each.case.input_path}
    return RunRequest(
        files={**{name: each for name, each in files.items() if name not in outputs}, **encode_files(inputs)},
        tests=tuple(map(LoadedCase.encode, cases)),
        return_files=outputs or False,
    )


def load_batches(project: Project, pairs: Sequence[Pair], settings: Settings) -> Iterator[list[LoadedCase]]:
    """Read the tests, one request at a time.

    Raises:
        JobError: a file can't be read.
        ConfigError: an entry of `output_file` has no expected text.
    """
    reader = CaseReader(settings, None)
    batch: list[LoadedCase] = []
    for pair in pairs:
        files = read_files({path: project.folder / path for path in pair.paths})
        loaded = LoadedCase(reader.create_case(pair, files.__getitem__))
        if batch and not _fits([*batch, loaded]):
            yield batch
            batch = []
        batch.append(loaded)
    if batch:
        yield batch


def _fits(batch: Sequence[LoadedCase]) -> bool:
    inputs = [each.case.input_path for each in batch if each.case.input_path]
    outputs = [each.case.output_files for each in batch]
    is_small = len(batch) <= BATCH_TESTS and sum(each.size for each in batch) <= BATCH_BYTES
    return is_small and len(set(inputs)) == len(inputs) and can_share_job(outputs)
