"""Prepares a program's classes for a trace, and writes the plan that `harness/trace/Plan.java` reads."""

from __future__ import annotations

import struct
from collections.abc import Iterable, Mapping, Sequence

import attrs

from cluster.java.compile.bytecode import CannotInsert
from cluster.java.compile.classfile import MalformedClass, parse
from cluster.java.trace.instrumentation import TracedMethod, instrument
from cluster.wire import traces
from cluster.wire.jobs import DataFile
from cluster.wire.traces import TracedLine, Tracing

PLAN_FILE = ".javacluster-trace"
_OWN_PACKAGES = "javacluster/"
"""The stubs of code that does not compile are not the program's classes."""


@attrs.frozen
class TracedProgram:
    """A program with hooks.

    Attributes:
        classes: class file by internal name.
        tables: the lines and variables of all classes, as the plan has them.
        files: the names of the sources, as the steps have them.
    """

    classes: Mapping[str, bytes]
    tables: bytes
    files: frozenset[str]
    untraced_classes: tuple[str, ...]

    def encode_plan(self, tracing: Tracing, skipped: int, *, has_jars: bool) -> DataFile:
        """Return the plan of a run that records the steps after the first `skipped`."""
        limits = (
            tracing.steps,
            traces.BYTES_MAX,
            traces.FRAMES_MAX,
            traces.OBJECTS_MAX,
            traces.ELEMENTS_MAX,
            traces.TEXT_MAX,
            traces.THREADS_MAX,
        )
        is_guarded = not has_jars and not self.untraced_classes
        flags = (tracing.keeps_last, bool(tracing.test), tracing.typed_input, is_guarded)
        head = struct.pack(">q7i4?", skipped, *limits, *flags)
        return DataFile(PLAN_FILE, head + self.tables)


def prepare_program(
    classes: Mapping[str, bytes], source_names: Sequence[str], lines: Sequence[TracedLine]
) -> TracedProgram:
    """Instrument all classes; blocks. With `lines`, only the steps at these are recorded."""
    edited = dict(classes)
    tables = []
    files = set(filter(None, source_names))
    untraced = []
    for name, data in classes.items():
        if name.startswith(_OWN_PACKAGES):
            continue
        try:
            file = _find_source(name, parse(data).source, source_names)
            edited[name], methods = instrument(data, _select_lines(lines, file))
        except (CannotInsert, MalformedClass):
            untraced.append(name.replace("/", "."))
            file = ""
            methods = []
        files.add(file)
        tables.append(_encode_text(name.replace("/", ".")) + _encode_methods(file, methods))
    encoded = struct.pack(">I", len(tables)) + b"".join(tables)
    return TracedProgram(edited, encoded, frozenset(files - {""}), tuple(sorted(untraced)))


def is_named(file: str, wanted: str) -> bool:
    """Return whether a source has this name, perhaps without some of its folders."""
    return f"/{file}".endswith(f"/{wanted}")


def _select_lines(lines: Sequence[TracedLine], file: str) -> set[int] | None:
    return {each.line for each in lines if not each.file or is_named(file, each.file)} if lines else None


def _find_source(class_name: str, base_name: str, source_names: Iterable[str]) -> str:
    """Return the request's name of a class's source; the class file has it without folders."""
    candidates = [name for name in source_names if name and is_named(name, base_name)]
    package, slash, _ = class_name.rpartition("/")
    in_package = [name for name in candidates if is_named(name, package + slash + base_name)]
    return min(in_package or candidates, key=len, default=base_name)


def _encode_methods(file: str, methods: Sequence[TracedMethod]) -> bytes:
    parts = [_encode_text(file), struct.pack(">I", len(methods))]
    for method in methods:
        parts += [_encode_text(method.name), _encode_text(method.descriptor)]
        parts.append(struct.pack(">H", len(method.variables)))
        for variable in method.variables:
            kind = variable.descriptor[:1].encode()
            parts.append(_encode_text(variable.name) + struct.pack(">cH", kind, variable.slot))
        parts.append(struct.pack(">H", len(method.segments)))
        for segment in method.segments:
            count = len(segment.variables)
            parts.append(struct.pack(f">3H{count}H", segment.start, segment.line, count, *segment.variables))
    return b"".join(parts)


def _encode_text(text: str) -> bytes:
    data = text.encode(errors="replace")
    return struct.pack(">I", len(data)) + data
