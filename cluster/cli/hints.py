"""Words the hints and notes of a result for the terminal: remedies are flags, and code is in quotes."""

from __future__ import annotations

import os
import re
import shlex
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path, PurePosixPath

import click

from cluster.api.display_choice import SLOW_DRAWING
from cluster.api.schemas import SOURCE_ENDING, ProgramResult
from cluster.source.declarations import read_declarations
from cluster.wire import hints
from cluster.wire.hints import Hint, quote_code
from cluster.wire.jobs import Verdict
from cluster.wire.windows import STILL_DETAIL, Display

_LIMITS = {
    (Verdict.TIME_LIMIT, "wall"): ("needs more time", "wall_s=60"),
    (Verdict.TIME_LIMIT, "cpu"): ("needs more CPU time", "cpu_s=60"),
    (Verdict.MEMORY_LIMIT, "heap"): ("needs more memory", "memory_bytes=512m"),
    (Verdict.OUTPUT_LIMIT, "stdout"): ("has more to print", "output_bytes=8m"),
    (Verdict.OUTPUT_LIMIT, "stderr"): ("has more to print", "output_bytes=8m"),
    (Verdict.OUTPUT_LIMIT, "value"): ("returns a longer text", "output_bytes=8m"),
}
"""By verdict and detail: why a correct program ends so, and a limit that a default cluster allows."""

_LAUNCHER = re.compile(r"\b(?:JUnitCore|LauncherFactory|ConsoleLauncher|TestRunner)\b")
"""A program with one of these names runs its tests itself."""


def print_hints(result: ProgramResult, restore_name: Callable[[str], str] = str, fallback: str = "") -> None:
    """Print the hints to standard error.

    Args:
        result: a program's result.
        restore_name: puts the local file name into a text that begins with `Main.java:3: `.
        fallback: the client's own hint, for a result without one.
    """
    for line in format_hints(result, fallback):
        click.echo(restore_name(line), err=True)


def format_hints(result: ProgramResult, fallback: str = "") -> list[str]:
    """Return a line for each hint. The reason why nothing started is an error, in javac's format."""
    found = result.hints or ((Hint("", fallback),) if fallback else ())
    return [
        quote_code(f"{_format_label(hint)} {hint.message} {_format_remedy(hint)}".rstrip()) for hint in found
    ]


def explain_limit(result: ProgramResult) -> Iterator[str]:
    """Yield a hint with the option that raises the limit at which a program was stopped."""
    for run in result.runs[:1]:
        if run.verdict is Verdict.TIME_LIMIT and run.windows:
            yield (
                "hint: an animation runs until its time limit, and its picture shows that moment. To choose "
                "the moment, set the limits, as in --limit wall_s=3 --limit cpu_s=3"
            )
            if run.detail == "cpu":
                yield f"hint: {SLOW_DRAWING}"
        elif run.detail == STILL_DETAIL:
            yield (
                "note: a timer or thread kept the program running until its time limit, but its picture had "
                "stopped changing. To wait less or longer, set the limit, as in --limit wall_s=4"
            )
        elif remedy := _LIMITS.get((run.verdict, run.detail)):
            need, limit = remedy
            yield f"hint: if the program {need}, raise its limit, as in --limit {limit}"


def explain_file_name(result: ProgramResult, texts: Mapping[str, str]) -> Iterator[str]:
    """Yield a hint if a stack trace calls the only source after its public class, and the file is not."""
    if len(texts) != 1:
        return
    ((name, text),) = texts.items()
    compiled = read_declarations(text).public + SOURCE_ENDING
    is_shown = any(f"({compiled}:" in f"{run.stderr}{run.stack or ''}" for run in result.runs)
    if is_shown and compiled != PurePosixPath(name).name:
        yield f"hint: {compiled} in the stack trace is {name}. Name the file after its public class."


def read_compiler_text(result: ProgramResult) -> str:
    """Return the compiler's text, without the cluster's own last line if a hint replaces it."""
    text = result.compilation.text if result.compilation else ""
    return text.removesuffix(f"error: {result.message}\n") if is_not_started(result) else text


def is_not_started(result: ProgramResult) -> bool:
    """Whether a hint says why a program that javac accepts was not started."""
    return any(hint.code in hints.NOT_STARTED for hint in result.hints or ())


def read_message(result: ProgramResult) -> str:
    """Return the result's message, without the copy of a hint that is worded for HTTP clients."""
    return result.message.removesuffix(f" ({result.library_hint})")


def _format_label(hint: Hint) -> str:
    if hint.code == hints.SILENT_SOUND:
        return "note:"
    if hint.code not in hints.NOT_STARTED:
        return "hint:"
    return f"{hint.file}:{hint.line}: error:" if hint.line else "error:"


def _format_display_remedy(hint: Hint) -> str:
    match hint.parameters:
        case {"display": Display.WINDOWS}:
            return "To give it one, use `javacluster run --display windows`."
        case {"display": Display.CONSOLE, "mode": "trace"}:
            return "For dialogs, use --display console. For windows, run it without a trace."
        case {"cause": "jdk"}:
            return "Choose another JDK with --java; `javacluster runtimes` lists them."
        case {"display": Display.NONE} | {"cause": _}:
            return hint.remedy  # only the operator can help
    return ""


def _format_remedy(hint: Hint) -> str:
    match hint.code, hint.parameters:
        case hints.NEEDS_DISPLAY | hints.DISPLAY_UNAVAILABLE, _:
            return _format_display_remedy(hint)
        case hints.SHORT_MAIN, {"java": java}:
            return f"Or add --java {java} to the command."
        case _, {"java": java}:
            return f"To use Java {java}, add --java {java} to the command."
        case hints.NEWER_JAVA, {"used": used}:
            return f"This cluster has no such version: use Java {used} features only."
        case hints.RELEASE_TOO_LOW, {"needed": needed}:
            return f"Raise the release to {needed}, where --release or the build file sets it."
        case hints.PREVIEW_FEATURE, _:
            return "Switch them on with `javacluster run --preview`, or in the build file."
        case hints.SEVERAL_MAINS, _:
            return "Or choose one with --main-class NAME."
        case hints.OTHER_MAIN, _:
            return "Choose the class to start with --main-class NAME."
        case hints.UNCHECKED_ASSERT, _:
            return "To check assertions, use `javacluster run --assertions`."
        case hints.LIBRARY_LACKS, _:
            return "If the code is right for another version, add that version with --jar or --dependency."
    return ""


def describe_passed(result: ProgramResult) -> str:
    """Return the summary of unit tests if none failed; empty for other results."""
    if result.verdict is not Verdict.OK or not result.unit_tests:
        return ""
    from cluster.cli.testing.report import summarize  # most programs have no tests

    return summarize(result.unit_tests)


def describe_skipped(result: ProgramResult, sources: Mapping[Path, str]) -> str:
    """Return how to run the tests among the sources, if an entry point ran or is missing; else empty."""
    started = result.compilation.main_class if result.compilation and result.compilation.entry else ""
    if result.unit_tests or not (started or is_not_started(result)):
        return ""
    files = [file for file, text in sources.items() if read_declarations(text).imports_junit]
    if not files or any(map(_LAUNCHER.search, sources.values())):
        return ""
    from cluster.source.junit_source import declares_tests  # as in `describe_passed`

    files = [file for file in files if declares_tests(sources[file])]
    if not files:
        return ""
    place = os.path.commonpath(list(map(os.path.abspath, files)))
    if Path(place).is_relative_to(Path.cwd()):
        place = os.path.relpath(place)
    others = f" and {len(files) - 1} more" if files[1:] else ""
    ran = f"{started} ran, and " if started else ""
    return (
        f"note: {ran}the tests in {files[0].name}{others} were skipped. "
        f"Run them with: javacluster test {shlex.quote(place)}"
    )
