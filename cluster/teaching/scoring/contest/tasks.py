"""Builds the tasks that judge a submission with the tests of a package, and reviews their results."""

from __future__ import annotations

import base64
import hashlib
import json
from collections import ChainMap
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, cast

import attrs
from msgspec import UNSET
from msgspec.structs import replace

from cluster.api.requests import (
    UPLOAD_MIN,
    Content,
    Explicit,
    Uploads,
    create_test,
    drop_unsupported,
    encode_data,
    encode_files,
    merge,
)
from cluster.api.schemas import (
    STDIN_MAX,
    TESTS_MAX,
    CompareAsked,
    DataAsked,
    HelperAsked,
    LimitsAsked,
    RunRequest,
    TestInput,
    Uploaded,
)
from cluster.api.uploads import PART_BYTES
from cluster.errors import JobError
from cluster.formatting import abbreviate
from cluster.source.declarations import read_declarations
from cluster.source.java_text import ENDING, expected_path
from cluster.teaching.scoring.contest.interaction import Interaction
from cluster.teaching.scoring.contest.native import NativeValidator, Validation
from cluster.teaching.scoring.model.assignment import Assignment, Environment
from cluster.teaching.scoring.model.files import File
from cluster.teaching.scoring.model.problem import ContestProblem, ProblemTest
from cluster.teaching.scoring.model.submission import Contents
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.java_names import collect_main_classes
from cluster.teaching.scoring.points.responses import CaseResult, ProgramOutcome
from cluster.teaching.scoring.points.rubric import may_share_jvm
from cluster.teaching.scoring.tasks.options import choose_comparison, choose_java
from cluster.teaching.scoring.tasks.task import NAME_MAX, Task, encode_unnamed, hash_json, select_sources
from cluster.text_files import decode_source

LAUNCHER = "JavaclusterFileLauncher"

_SOURCE = """import java.io.*;
import java.lang.reflect.*;
import java.nio.file.*;
public class %(launcher)s {
    public static void main(String[] args) throws Throwable {
        String input = %(input)s, output = %(output)s;
        if (!input.isEmpty()) {
            Files.copy(System.in, Paths.get(input), StandardCopyOption.REPLACE_EXISTING);
            System.setIn(new ByteArrayInputStream(new byte[0]));
        }
        if (!output.isEmpty()) {
            PrintStream judged = System.out;
            System.setOut(System.err);
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                try {
                    Files.copy(Paths.get(output), judged);
                } catch (IOException error) {
                    judged.println("(no file " + output + ")");
                }
                judged.flush();
            }));
        }
        Method main = Class.forName(%(main)s).getDeclaredMethod("main", String[].class);
        main.setAccessible(true);
        try {
            main.invoke(null, (Object) args);
        } catch (InvocationTargetException error) {
            throw error.getCause();
        }
    }
}
"""

TIME_MARGIN = 1.2
"""A test that ends between the time limit and this multiple of it is rerun once."""

NEAR_LIMIT = "near_limit"
TRUNCATED = "truncated"
"""Values of `detail` that mark a run as undecided: the test must be rerun alone."""


@attrs.frozen
class Program:
    """A submission with the included files.

    Attributes:
        uploads: its own large data files.
    """

    files: Mapping[str, Content]
    main_class: str
    share_jvm: bool
    uploads: Mapping[str, bytes]
    time_limit_s: float


class Tasks:
    """Builds the tasks of each submission. Equal tests, as groups often share them, run once.

    Attributes:
        originals: for each test, the index of the first one that is equal to it.
        batches: indexes of the tests of each request.
    """

    def __init__(
        self,
        assignment: Assignment,
        problem: ContestProblem,
        environment: Environment,
        limits: Mapping[str, float],
        cpu_max_s: float,
        validators: Sequence[NativeValidator],
    ) -> None:
        self._problem = problem
        self._settings = assignment.settings
        self._cpu_max_s = cpu_max_s
        self._validators = validators
        self._environment = environment
        secret = {index for index, test in enumerate(problem.tests) if test.secret}
        self._may_share_jvm = may_share_jvm(assignment, secret)
        self.parts = Parts()
        self._included = self._encode_files(problem.included)
        native = [{n: _hash_parts(f) for n, f in each.files.items()} for each in problem.native_validators]
        self._identity = hash_json([environment.identity, native])
        jars = {
            name: cast(DataAsked, self.parts.add(File.of(name, jar))) for name, jar in assignment.jars.items()
        }
        self._common = RunRequest(
            java=choose_java(environment),
            limits=LimitsAsked(**limits),
            libraries=self._settings.libraries,
            jars=jars or UNSET,
            stop="first_failure" if problem.stop else UNSET,
        )
        self._judging = {flags: self._encode_judging(flags) for flags in {t.flags for t in problem.tests}}
        self._tests = [self._encode_test(test) for test in problem.tests]
        self._files = [self._encode_files(test.files, sources=False) for test in problem.tests]
        self._hashes = [
            hash_json([encode_unnamed(encoded), files, test.flags, self._hash_local(test)])
            for test, encoded, files in zip(problem.tests, self._tests, self._files, strict=True)
        ]
        first: dict[str, int] = {}
        self.originals = [first.setdefault(digest, index) for index, digest in enumerate(self._hashes)]
        self.batches = list(self._split(list(first.values())))

    def prepare(
        self, contents: Contents, time_limit_s: float, main_class: str = "", *, is_timed: bool = False
    ) -> Program:
        """Combine a submission with the included files, which replace its own.

        A submission that `is_timed` sets the time limit, so its tests share no JVM: they would be faster.

        Raises:
            JobError: it has no source, or its main class is ambiguous.
        """
        if not contents.sources:
            raise JobError(contents.trouble)
        problem = self._problem
        provided = select_sources(self._included)
        uploads: Uploads = {}
        files = {**contents.sources, **encode_files(contents.data, uploads), **self._included}
        uses_files = problem.input_file or problem.output_file
        main_class = self._settings.common_main_class or main_class or _choose_main_class(provided)
        if uses_files and (main_class := main_class or _choose_main_class(contents.sources)):
            files[LAUNCHER + ENDING] = _write_launcher(main_class, problem.input_file, problem.output_file)
            main_class = LAUNCHER
        return Program(files, main_class, self._may_share_jvm and not is_timed, uploads, time_limit_s)

    def build(
        self, program: Program, indexes: Sequence[int], rerun: str = "", *, final: bool = False
    ) -> Task:
        """Return the task for one of the batches, or for a single test.

        Args:
            rerun: the reason for a rerun, which needs its own cache key.
            final: the run ends at the time limit, without a margin.
        """
        tests = [self._problem.tests[index] for index in indexes]
        limit_s = program.time_limit_s
        stop = self._problem.stop
        cpu_s = limit_s if final else min(round(limit_s * TIME_MARGIN, 6), self._cpu_max_s)
        request = replace(
            merge(self._common, self._judging[tests[0].flags]),
            files={**program.files, **self._files[indexes[0]]},
            main_class=program.main_class,
            share_jvm=program.share_jvm,
            limits=replace(self._common.limits, cpu_s=cpu_s),
        )
        request = drop_unsupported(request, shares_jvm=self._environment.share_jvm)
        key = hash_json([self._identity, request, limit_s, rerun])
        # A judge's times and verdicts are those of a plain run. The key is the same with each gateway.
        if self._environment.checks_loops:
            request = replace(request, check_loops=False)
        validators = self._validators
        interaction = None
        if validators and self._problem.interactive:
            interaction = Interaction(replace(request, stop=UNSET), tests, validators[0], stop)
            validators = ()
        return Task(
            request,
            key,
            ChainMap(dict(program.uploads), cast(Any, self.parts)),
            tuple(self._tests[index] for index in indexes),
            tuple(hash_json([key, self._hashes[index]]) for index in indexes),
            Review(tests, validators, limit_s, stop, final),
            has_default_compare=True,
            interact=interaction,
        )

    def _hash_local(self, test: ProblemTest) -> list[Any]:
        """Return the hashes of the files that only a native validator reads."""
        if not self._validators:
            return []
        return [*_hash_parts(test.answer), *([_hash_parts(test.input)] if self._problem.interactive else [])]

    def _split(self, indexes: Sequence[int]) -> Iterator[list[int]]:
        """Divide tests into requests. Those of one request share flags, files and the limit on output."""
        batches: dict[str, list[int]] = {}
        for index in indexes:
            key = hash_json([self._problem.tests[index].flags, self._files[index]])
            batch = batches.setdefault(key, [])
            if batch and not self._fits([*batch, index]):
                yield batch
                batch = batches[key] = []
            batch.append(index)
        yield from batches.values()

    def _fits(self, indexes: Sequence[int]) -> bool:
        largest = max(self._problem.tests[index].answer.size for index in indexes) if self._validators else 0
        return len(indexes) <= TESTS_MAX and 2 * largest * len(indexes) <= STDIN_MAX

    def _encode_files(self, files: Mapping[str, File], *, sources: bool = True) -> dict[str, Content]:
        encoded: dict[str, Content] = {}
        for name, file in files.items():
            if sources and name.endswith(ENDING):
                text = decode_source(file.read()).text
                encoded[expected_path(read_declarations(text), name)] = text
            else:
                encoded[name] = cast(Content, self.parts.add(file))  # a gateway refuses several parts
        return encoded

    def _encode_judging(self, flags: tuple[str, ...]) -> RunRequest:
        """Return the fields that judge the output of the tests with these flags."""
        problem = self._problem
        if self._validators:
            return RunRequest()
        if problem.validators:
            (validator,) = problem.validators
            helper = HelperAsked(files=self._encode_files(validator.files))
            if validator.convention == "icpc":
                helper = replace(helper, convention="icpc", args=Explicit(flags))
            return RunRequest(interactor=helper) if problem.interactive else RunRequest(checker=helper)
        if not problem.standard:
            return RunRequest(compare=choose_comparison(self._settings.compare))
        return RunRequest(compare=CompareAsked(standard=problem.standard, flags=flags))

    def _encode_test(self, test: ProblemTest) -> TestInput:
        name = test.name[:NAME_MAX]
        if self._validators and self._problem.interactive:
            return create_test(name, test.args)  # its files stay on this machine
        stdin = self.parts.add(test.input)
        if self._validators:
            return create_test(name, test.args, stdin)
        expected = self.parts.add(test.answer) if test.compared else None
        return create_test(name, test.args, stdin, expected, points=1)


def _choose_main_class(sources: Mapping[str, str]) -> str:
    """Return the class with `main`; empty if there is none."""
    classes = collect_main_classes(sources.values())
    public = {each.qualify(each.public) for each in map(read_declarations, sources.values())}
    for candidates in (classes, [*{"Main", "grader"}.intersection(classes)], [*public.intersection(classes)]):
        if len(candidates) == 1:
            return candidates[0]
    if classes:
        raise JobError(f"{abbreviate(classes)} all have `main`: set `main_class` in assignment.yml")
    return ""


def _write_launcher(main_class: str, input_file: str, output_file: str) -> str:
    """Return a class that starts `main_class` with files as input and output. An empty name is no file."""
    literals = {"main": main_class, "input": input_file, "output": output_file}
    return _SOURCE % {"launcher": LAUNCHER, **{key: json.dumps(text) for key, text in literals.items()}}


class Parts(Mapping[str, bytes]):
    """The parts of large files by their hashes, as uploads. Only the one that is asked for is in memory."""

    def __init__(self) -> None:
        self._places: dict[str, tuple[File, int]] = {}
        self._references: dict[File, DataAsked | Uploaded] = {}

    def add(self, file: File) -> Content | Uploaded:
        """Return what stands for a file in a request."""
        if file.size < UPLOAD_MIN:
            return encode_data(file.read())
        if file not in self._references:
            hashes = tuple(_hash_parts(file))
            self._places |= {digest: (file, index * PART_BYTES) for index, digest in enumerate(hashes)}
            self._references[file] = Uploaded(hashes) if len(hashes) > 1 else DataAsked(sha256=hashes[0])
        return self._references[file]

    @property
    def size(self) -> int:
        """The bytes of all parts."""
        return sum(min(PART_BYTES, file.size - offset) for file, offset in self._places.values())

    def __getitem__(self, digest: str) -> bytes:
        file, offset = self._places[digest]
        return next(file.stream(PART_BYTES, offset), b"")

    def __contains__(self, digest: object) -> bool:
        """Whether there is such a part, without reading it."""
        return digest in self._places

    def __iter__(self) -> Iterator[str]:
        return iter(self._places)

    def __len__(self) -> int:
        return len(self._places)


def _hash_parts(file: File) -> list[str]:
    """Return the SHA-256 of each part of a file."""
    return [hashlib.sha256(part).hexdigest() for part in file.stream(PART_BYTES)]


@attrs.frozen
class Review:
    """Completes the cluster's results of one task: applies the time limit and the native validators.

    Attributes:
        is_final: this is the rerun of a test that was near the time limit.
    """

    tests: Sequence[ProblemTest]
    validators: Sequence[NativeValidator]
    time_limit_s: float
    stop: bool
    is_final: bool

    def __call__(self, wanted: Sequence[int], result: ProgramOutcome) -> ProgramOutcome:
        """Return the result with final verdicts, or with marks for reruns."""
        runs = []
        for index, run in zip(wanted, result.runs, strict=False):
            runs.append(self._review(self.tests[index], run))
            if self.stop and runs[-1].verdict != Verdict.OK:
                break
        return replace(result, runs=tuple(runs))

    def _review(self, test: ProblemTest, run: CaseResult) -> CaseResult:
        is_late = run.cpu_s > self.time_limit_s
        if is_late and not self.is_final and run.verdict in {Verdict.OK, Verdict.WRONG_ANSWER}:
            return replace(run, detail=NEAR_LIMIT)
        if is_late:
            message = f"more than {self.time_limit_s:g} s of CPU time"
            return replace(run, verdict=Verdict.TIME_LIMIT, message=message, points=0.0, score=None)
        if run.verdict != Verdict.OK or not self.validators:
            return run
        if run.stdout_truncated and len(self.tests) > 1:
            return replace(run, detail=TRUNCATED)
        decision = Validation(Verdict.CHECKER_ERROR, "the gateway returned only part of the output", 0.0)
        if not run.stdout_truncated:
            output = base64.b64decode(run.stdout_base64) if run.stdout_base64 else run.stdout.encode()
            for validator in self.validators:
                if (decision := validator.validate(test, output)).verdict != Verdict.OK:
                    break
        return decision.apply(run)
