"""Formats a trace as lines of text, for terminals and for assistants."""

from __future__ import annotations

import base64
from collections.abc import Iterator, Mapping
from itertools import islice, zip_longest
from pathlib import PurePosixPath

import msgspec
from msgspec import UnsetType

from cluster.api.schemas import ProgramResult
from cluster.api.trace_changes import list_changes
from cluster.api.trace_values import (
    VALUES_SHOWN,
    format_value,
    list_statics,
    list_variables,
    name_frame,
    quote,
)
from cluster.api.traces import TraceState, expand_steps
from cluster.wire.jobs import TestVerdict, Verdict
from cluster.wire.traces import (
    ELEMENTS_MAX,
    OBJECTS_MAX,
    TEXT_MAX,
    Trace,
    TraceCut,
    TraceEvent,
    TraceFrame,
    TraceStep,
    Value,
)

CODE_WIDTH = 44
CODE_CHARACTERS_MAX = 100
INDENT_LEVELS_MAX = 10
VARIABLES_CHARACTERS_MAX = 480
"""Variables that are listed have more than `VALUES_SHOWN` elements each if they fit into this."""

_VALUES_TRIED = (240, 100)
_LEAVING = frozenset({TraceEvent.RETURN, TraceEvent.EXCEPTION})
_VERBS = {TraceEvent.RETURN: "returns", TraceEvent.EXCEPTION: "throws", TraceEvent.CATCH: "catches"}
_CUTS = {
    TraceCut.OBJECTS: f"only {OBJECTS_MAX} objects of a step were recorded",
    TraceCut.ELEMENTS: f"only the first {ELEMENTS_MAX} elements of an array or collection were recorded",
    TraceCut.TEXT: f"only the first {TEXT_MAX} characters of a string were recorded",
    TraceCut.INTERRUPTED: "the recording ended before the program did",
}


def escape_controls(text: str) -> str:
    """Escape the characters with which a program's values could move a terminal's cursor or begin a line."""
    if text.isprintable():
        return text
    return "".join(each if each.isprintable() else f"\\u{ord(each):04x}" for each in text)


def list_notes(result: ProgramResult) -> list[str]:
    """Return how tracing may have changed the verdict, and what the trace lacks within its steps."""
    trace = result.trace or Trace()
    notes = [_CUTS[cut] for cut in trace.cut if cut in _CUTS]
    has_slow_test = any(test.verdict is TestVerdict.TIME_LIMIT for test in result.unit_tests or ())
    if has_slow_test or result.verdict is Verdict.TIME_LIMIT:
        notes.append("a traced program is much slower: without a trace, it may stay within the time limit")
    if trace.untraced_threads:
        notes.append(f"other threads were not traced: {', '.join(trace.untraced_threads)}")
    if trace.untraced_classes:
        notes.append(f"these classes are too large to trace: {', '.join(trace.untraced_classes)}")
    return [escape_controls(note) for note in notes]


def lacks_end(trace: Trace) -> bool:
    """Whether a limit ended the recording while the program ran on."""
    return not {TraceCut.STEPS, TraceCut.BYTES}.isdisjoint(trace.cut)


class _Row(msgspec.Struct, frozen=True):
    """An event or a line of code, with what it changed and printed."""

    place: TraceStep | TraceFrame
    depth: int
    text: str
    effects: list[str]

    def format(self, place_width: int, outermost: int) -> str:
        place = _format_place(self.place.file, self.place.line).ljust(place_width)
        indent = "  " * min(self.depth - outermost, INDENT_LEVELS_MAX)
        return _format_row(place, (indent + self.text).ljust(CODE_WIDTH), self.effects)


class TraceFormatter:
    """Formats the steps of a result's trace, with the code of their lines."""

    def __init__(self, result: ProgramResult, sources: Mapping[str, str]) -> None:
        """`sources` has the program's texts by the names in its request."""
        self._trace = result.trace or Trace()
        self._output = _read_output(result)
        self._lines = {
            name: text.replace("\r\n", "\n").replace("\r", "\n").split("\n") for name, text in sources.items()
        }

    def format_changes(self) -> Iterator[str]:
        """Yield the rows of each step: its event, and its line with what that changed and printed.

        The text is empty for a step that only ends a scope.
        """
        steps = self._trace.steps
        place_width = max((len(_format_place(step.file, step.line)) for step in steps), default=0)
        outermost = min((step.depth for step in steps), default=0)
        # The JDK's code, such as a sort, may change objects between a return and the next step.
        carried: list[str] = []
        for state, following in zip_longest(
            expand_steps(self._trace), islice(expand_steps(self._trace), 1, None)
        ):
            step = state.step
            effects = self._list_effects(state, following) if following else []
            rows = (
                []
                if step.event is TraceEvent.LINE
                else [_Row(step, step.depth, _describe_event(state), carried)]
            )
            if step.ends_scope and not effects and not carried:
                yield ""  # the previous row has this line, with its changes
                continue
            if step.event not in _LEAVING:
                code = self._find_code(step.file, step.line)
                rows.append(_Row(step, step.depth, code, effects if rows else carried + effects))
                carried = []
            elif effects and following and (caller := _find_passed_caller(state, following)):
                rows.append(_Row(caller, step.depth - 1, self._find_code(caller.file, caller.line), effects))
                carried = []
            else:
                carried = effects
            yield "\n".join(row.format(place_width, outermost) for row in rows)

    def format_values(self) -> Iterator[str]:
        """Yield a row for each step: its line, and the variables and static fields before that runs."""
        for state in expand_steps(self._trace):
            step = state.step
            variables = state.frames[-1].variables if state.frames else {}
            text = _describe_event(state) if step.event in _LEAVING else self._find_code(step.file, step.line)
            values = _list_fitting(variables | list_statics(state), state)
            yield _format_row(_format_place(step.file, step.line), text, values)

    def format_stack(self, state: TraceState, frames_max: int) -> Iterator[str]:
        """Yield the variables of the innermost frames, and the static fields."""
        for frame in reversed(state.frames[-frames_max:]):
            values = "; ".join(list_variables(frame.variables, state)) or "no variables"
            yield escape_controls(f"{name_frame(frame)} at {_format_place(frame.file, frame.line)}: {values}")
        if statics := list_statics(state):
            yield escape_controls(f"static: {'; '.join(list_variables(statics, state))}")

    def _list_effects(self, state: TraceState, following: TraceState) -> list[str]:
        effects = list_changes(state, following)
        for stream, suffix in (("stdout", ""), ("stderr", " to standard error")):
            written = self._output[stream][getattr(state.step, stream) : getattr(following.step, stream)]
            if written:
                effects.append(f"prints {quote(written.decode(errors='replace'))}{suffix}")
        return effects

    def _find_code(self, file: str, line: int) -> str:
        """Return the text of a line; empty if its source is unknown."""
        names = [file] if file in self._lines else [name for name in self._lines if _is_same_file(name, file)]
        if not names:  # a single source is sent without its name
            names = [name for name in self._lines if not name or len(self._lines) == 1]
        lines = self._lines[names[0]] if len(names) == 1 else []
        code = lines[line - 1] if 0 < line <= len(lines) else ""
        code = code.strip().replace("\t", " ")
        return code if len(code) <= CODE_CHARACTERS_MAX else f"{code[:CODE_CHARACTERS_MAX]}..."


def _list_fitting(variables: Mapping[str, Value], state: TraceState) -> list[str]:
    for values_max in _VALUES_TRIED:
        texts = list_variables(variables, state, values_max)
        if sum(map(len, texts)) <= VARIABLES_CHARACTERS_MAX:
            return texts
    return list_variables(variables, state, VALUES_SHOWN)


def _find_passed_caller(state: TraceState, following: TraceState) -> TraceFrame | None:
    """Return the caller of a method that ends, unless the next step is at the caller's line.

    `println(x)` prints after `toString` has returned, and the next step is already at another line.
    """
    if not (callers := state.frames[:-1]):
        return None
    caller = callers[-1]
    step = following.step
    return None if step.depth == state.step.depth - 1 and step.line == caller.line else caller


def _describe_event(state: TraceState) -> str:
    step = state.step
    if not state.frames:
        return step.event
    frame = state.frames[-1]
    if step.event is TraceEvent.CALL:
        return f"call {name_frame(frame)}({', '.join(list_variables(frame.variables, state))})"
    value = "" if isinstance(step.value, UnsetType) else f" {format_value(step.value, state)}"
    return f"{name_frame(frame)} {_VERBS[step.event]}{value}"


def _format_row(place: str, text: str, notes: list[str]) -> str:
    row = f"{place}  {text}"
    return escape_controls(f"{row}  // {'; '.join(notes)}" if notes else row.rstrip())


def _is_same_file(name: str, other: str) -> bool:
    return PurePosixPath(name).name == PurePosixPath(other).name


def _format_place(file: str, line: int) -> str:
    return f"{file.rpartition('/')[2]}:{line}"


def _read_output(result: ProgramResult) -> dict[str, bytes]:
    """Return the bytes of the streams, into which the steps point."""
    if result.unit_tests:
        test = result.unit_tests[0]
        return {"stdout": test.stdout.encode(), "stderr": (test.stderr or "").encode()}
    if not result.runs:
        return {"stdout": b"", "stderr": b""}
    run = result.runs[0]
    return {
        "stdout": base64.b64decode(run.stdout_base64) if run.stdout_base64 else run.stdout.encode(),
        "stderr": base64.b64decode(run.stderr_base64) if run.stderr_base64 else run.stderr.encode(),
    }
