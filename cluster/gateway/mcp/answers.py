"""The results of the MCP tools, as their schemas and as plain text."""

from __future__ import annotations

import re
from typing import Annotated

import msgspec
from msgspec import Meta

from cluster.gateway.mcp.long_texts import truncate_middle
from cluster.gateway.mcp.returned_files import FileAnswer, WindowAnswer

TraceText = Annotated[str, Meta(description="The steps that `trace_lines` or `trace_last` asked for.")]


class Answer(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """The result of a program. Long texts are truncated in the middle."""

    verdict: Annotated[str, Meta(description="`ok`, `compile_error`, `runtime_error`, `time_limit`, ...")]
    summary: Annotated[str, Meta(description="What happened, and how to correct the program.")]
    returned: Annotated[str, Meta(description="What `run()` returned, if the program has that method.")] = ""
    stdout: str = ""
    stderr: str = ""
    compiler: Annotated[str, Meta(description="The compiler's messages.")] = ""
    started: Annotated[str, Meta(description="The method that started, such as `Main.main`.")] = ""
    exit_code: int | None = None
    exited_early: Annotated[
        bool, Meta(description="It exited with status 0 before that method returned.")
    ] = False
    stack: Annotated[str, Meta(description="Where its threads were at the time limit.")] = ""
    java: Annotated[str, Meta(description="Version of the JDK that ran it.")] = ""
    seconds: float = 0.0
    cached: Annotated[bool, Meta(description="The result and its `seconds` are from an earlier run.")] = False
    files: tuple[FileAnswer, ...] = ()
    trace: TraceText = ""
    windows: tuple[WindowAnswer, ...] = ()

    def text(self) -> str:
        sections = (
            ("Compiler", self.compiler),
            ("run() returned", self.returned),
            ("Standard output", self.stdout),
            ("Standard error", self.stderr),
            ("Stack at the time limit", self.stack),
            ("Trace", self.trace),
        )
        shown = (f"{title}:\n{text.rstrip()}" for title, text in sections if text.strip())
        note = ["Cached result of an earlier, identical run."] if self.cached else []
        files = (file.text() for file in self.files)
        windows = (window.text() for window in self.windows)
        return "\n\n".join((self.summary, *shown, *files, *windows, *note))


class TestAnswer(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """The result of one unit test."""

    __test__ = False

    test: str
    verdict: Annotated[str, Meta(description="`passed`, `failed`, `error`, `compile_error`, ...")]
    message: str = ""
    causes: Annotated[tuple[str, ...], Meta(description="The causes of its exception, innermost last.")] = ()
    at: Annotated[str, Meta(description="Where it failed in the sources.")] = ""
    stack: Annotated[str, Meta(description="Where its threads were at the time limit.")] = ""
    stdout: str = ""
    stderr: str = ""

    def text(self) -> str:
        lines = [f"{self.verdict}: {self.test}", *self.message.splitlines()]
        lines += [f"caused by {cause}" for cause in self.causes]
        lines += [f"at {self.at}"] if self.at else []
        lines += self.stack.splitlines()
        lines += ["it printed:", *self.stdout.splitlines()] if self.stdout else []
        lines += ["standard error:", *self.stderr.splitlines()] if self.stderr else []
        return "\n    ".join(lines)


class JUnitAnswer(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """The result of unit tests; those that did not pass come first."""

    __test__ = False

    verdict: Annotated[str, Meta(description="`ok`, `tests_failed`, `compile_error`, ...")]
    summary: Annotated[str, Meta(description="What happened, and how to correct the program.")]
    tests: tuple[TestAnswer, ...] = ()
    compiler: Annotated[str, Meta(description="The compiler's messages.")] = ""
    java: Annotated[str, Meta(description="Version of the JDK that ran them.")] = ""
    trace: TraceText = ""

    def text(self) -> str:
        parts = [self.summary, "\n".join(test.text() for test in self.tests)]
        if self.compiler.strip():
            parts.append(f"Compiler:\n{self.compiler.rstrip()}")
        if self.trace:
            parts.append(f"Trace:\n{self.trace}")
        return "\n\n".join(filter(None, parts))


class Environment(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """The JDKs, libraries and limits of programs."""

    default_java: int | None
    java: Annotated[tuple[str, ...], Meta(description="Versions of the JDKs.")]
    libraries: Annotated[dict[str, tuple[str, ...]], Meta(description="Packages of each library.")]
    time_s: Annotated[float, Meta(description="Seconds that a program may run unless it asks for more.")]
    time_s_max: float
    memory_mib: float
    memory_mib_max: float

    def text(self) -> str:
        packages = (f"  {name}: {', '.join(packages)}" for name, packages in self.libraries.items())
        libraries = ["Libraries, which an `import` is enough to use:", *packages]
        return "\n".join(
            (
                f"JDKs: {', '.join(self.java) or 'none now'}. A program gets "
                f"{self.default_java or 'the newest'} unless it passes `java`.",
                *(libraries if self.libraries else ["No libraries but the JDK's own."]),
                f"Time: {self.time_s:g} s, with `time_s` up to {self.time_s_max:g} s.",
                f"Heap: {self.memory_mib:g} MiB, with `memory_mib` up to {self.memory_mib_max:g} MiB.",
                "No network. Written files are gone after a run, unless you pass `return_files`.",
            )
        )


REPORT_MAX = 12_000
"""Characters of a report."""

_PASSED_CLASS = re.compile(r"^ok {6}\S+: .*\n", re.MULTILINE)


class ProjectAnswer(msgspec.Struct, frozen=True, kw_only=True):
    """The result of a project's tests."""

    verdict: Annotated[str, Meta(description="`ok` or `failed`.")]
    report: Annotated[str, Meta(description="Compile errors, failed tests with their lines, and a summary.")]

    def text(self) -> str:
        return self.report


def format_project_result(report: str, *, has_passed: bool) -> ProjectAnswer:
    """Return the output of `javacluster test` without the classes that passed: its summary counts them."""
    report = truncate_middle(_PASSED_CLASS.sub("", report).strip(), REPORT_MAX)
    return ProjectAnswer(verdict="ok" if has_passed else "failed", report=report)
