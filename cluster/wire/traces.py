"""The trace of a run: what a job asks to record, and the recorded steps.

See docs/reference/http/interactive.md#traces.
"""

from __future__ import annotations

import enum

import msgspec

from cluster.limits import MIB

STEPS_DEFAULT = 1000
STEPS_MAX = 10_000
BYTES_MAX = 4 * MIB
"""Size of all steps as JSON."""
FRAMES_MAX = 64
"""Frames of one step; the innermost are kept."""
OBJECTS_MAX = 1000
"""Objects of one step; those nearest to a variable are kept."""
ELEMENTS_MAX = 200
"""Elements or entries of one array or collection."""
TEXT_MAX = 1000
"""Characters of one string."""
THREADS_MAX = 20
"""Names in `Trace.untraced_threads`."""
LINES_MAX = 100
"""Lines in `Tracing.lines`."""

Value = int | str | None
"""The number of an object, a primitive value as Java text, or null."""


class TracedLine(msgspec.Struct, frozen=True):
    """A line at which steps are recorded; an empty `file` stands for every file."""

    line: int
    file: str = ""


class Tracing(msgspec.Struct, frozen=True, omit_defaults=True):
    """The steps that a job records.

    Attributes:
        steps: their maximum number.
        keeps_last: the last steps are kept instead of the first.
        lines: only the steps at these lines count; empty: all.
        test: the unit test that runs, as `Class.method`.
        typed_input: a read of standard input gets at most one line.
    """

    steps: int = STEPS_DEFAULT
    keeps_last: bool = False
    lines: tuple[TracedLine, ...] = ()
    test: str = ""
    typed_input: bool = False


class TraceEvent(enum.StrEnum):
    """The event of a step.

    `call`: a method starts, before its first line. `line`: the line is about to run, or to continue after a
    call; with `ends_scope`, it has run. `return`: the method returns. `exception`: an exception ends the
    method. `catch`: a handler starts.
    """

    CALL = "call"
    LINE = "line"
    RETURN = "return"
    EXCEPTION = "exception"
    CATCH = "catch"


class ObjectKind(enum.StrEnum):
    """How an object is shown.

    An `object` has `fields`. An `array`, a `list` and a `set` have `elements`, and a `map` has `entries`. A
    `string` and a `value` (a boxed number, an enum constant) have `text`. The state of an `opaque` object of
    the JDK or a library is not shown.
    """

    OBJECT = "object"
    ARRAY = "array"
    LIST = "list"
    SET = "set"
    MAP = "map"
    STRING = "string"
    VALUE = "value"
    OPAQUE = "opaque"


class TraceCut(enum.StrEnum):
    """The omissions of a trace.

    `steps` and `bytes`: steps beyond these limits. `frames`, `objects`, `elements` and `text`: parts of some
    steps. `classes`: the steps of `untraced_classes`. `interrupted`: the steps after the tracer ran out of
    memory or stack, or the program damaged the recording.
    """

    STEPS = "steps"
    BYTES = "bytes"
    FRAMES = "frames"
    OBJECTS = "objects"
    ELEMENTS = "elements"
    TEXT = "text"
    CLASSES = "classes"
    INTERRUPTED = "interrupted"


class TraceObject(msgspec.Struct, frozen=True, omit_defaults=True):
    """An object on the heap.

    Attributes:
        kind: which of the other fields it has.
        type: its class, such as `java.util.ArrayList`, `Tree.Node` or `int[][]`.
        text: the characters of a string, the text of a value, the message of an exception, or the unread
            rest of a `Scanner`'s line.
        fields: the fields that the program's classes declare, public fields, and parts such as `cause`.
        elements: in the order of iteration.
        entries: pairs of key and value, in the order of iteration.
        omitted: the number of further elements, entries or characters.
    """

    kind: ObjectKind
    type: str
    text: str | None = None
    fields: dict[str, Value] = {}
    elements: tuple[Value, ...] = ()
    entries: tuple[tuple[Value, Value], ...] = ()
    omitted: int = 0


class TraceChange(msgspec.Struct, frozen=True, omit_defaults=True):
    """The changes that a step has made to an object with `omitted` parts.

    Attributes:
        indices: the position of each of `values` in an array or a list, or that of `text`.
        values: the new or changed elements, or values of a map.
        keys: the key of each of these values.
        removed: the elements or keys that a collection has lost.
        text: the characters around the first change; for a new string, its end.
        is_partial: whether more has changed than these 10 values.
    """

    indices: tuple[int, ...] = ()
    values: tuple[Value, ...] = ()
    keys: tuple[Value, ...] = ()
    removed: tuple[Value, ...] = ()
    text: str | None = None
    is_partial: bool = False


class TraceFrame(msgspec.Struct, frozen=True, rename={"class_name": "class"}):
    """A call of one of the program's methods.

    Attributes:
        level: its position in the stack; the outermost frame has 0.
        class: the class that declares the method.
        method: its name; `<init>` for a constructor, `<clinit>` for a static initializer.
        file, line: where it is.
        variables: `this`, the parameters, and the local variables that have a value, by name.
    """

    level: int
    class_name: str
    method: str
    file: str
    line: int
    variables: dict[str, Value]


class TraceStep(msgspec.Struct, frozen=True, omit_defaults=True):
    """One step, with what has changed since the previous one.

    Attributes:
        event: what happens.
        file, line: where it happens.
        depth: the number of frames on the stack.
        stdout, stderr: the number of bytes written so far.
        value: the returned value, or the exception; absent otherwise, and for `void`.
        frames: the new and changed frames.
        statics: for each class with a new or changed static field, all its static fields.
        objects: the new and changed objects, by number.
        gone: the numbers of the objects that are no longer shown.
        stdin: the number of bytes of standard input consumed so far. Input that a reachable `Scanner` or
            reader has only buffered does not count.
        ends_scope: the line has run, and a variable that it assigned ends after this step.
        changes: the changes of objects that are too large to be shown whole, by number.
    """

    event: TraceEvent
    file: str
    line: int
    depth: int
    stdout: int = 0
    stderr: int = 0
    value: Value | msgspec.UnsetType = msgspec.UNSET
    frames: tuple[TraceFrame, ...] = ()
    statics: dict[str, dict[str, Value]] = {}
    objects: dict[int, TraceObject] = {}
    gone: tuple[int, ...] = ()
    stdin: int = 0
    ends_scope: bool = False
    changes: dict[int, TraceChange] = {}


class Trace(msgspec.Struct, frozen=True):
    """The steps of a run.

    Attributes:
        steps: in their order.
        skipped: the number of steps before the first of `steps`.
        cut: what the trace lacks; empty if it is complete.
        untraced_threads: names of up to 20 other threads that ran the program's code.
        untraced_classes: classes with a method that is too large to trace.
    """

    steps: tuple[TraceStep, ...] = ()
    skipped: int = 0
    cut: tuple[TraceCut, ...] = ()
    untraced_threads: tuple[str, ...] = ()
    untraced_classes: tuple[str, ...] = ()
