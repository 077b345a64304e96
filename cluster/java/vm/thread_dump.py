"""Finds where a program was at its time limit, from the thread dump that a JVM prints on SIGQUIT.

The dump arrives in the pipe of standard output, so the program can forge it. No verdict depends on it.
"""

from __future__ import annotations

import re
from collections.abc import Container, Iterator

DUMP_MAX = 256 * 1024
"""Bytes of a dump that are read. The main thread comes first."""
FRAMES_MAX = 20
"""Frames of each thread that are reported."""
STACK_MAX = 2000
"""Bytes of the report. With 1,000 runs, it still fits into a frame beside their output."""

_BEGIN = b"Full thread dump "
_END = b"\nJNI global ref"
_LINE_MAX = 500
_HOOKS = ("javacluster.trace.Hooks.", "javacluster.loops.LoopWatch.")
"""The classes that the worker's own additions to a program call."""
_THREAD = re.compile(r'"(.*)" ')
_STATE = re.compile(r" +java\.lang\.Thread\.State: (\w+)")
_FRAME = re.compile(r"\tat ([^\s(]+)\((?:([\w.]+)(?:@[^/()]*)?/)?([^()]*)\)")


class ThreadDump:
    """Collects a dump, and drops the program's output before it."""

    def __init__(self) -> None:
        self._data = b""

    def feed(self, data: bytes) -> bool:
        """Add received bytes; return whether the dump is complete."""
        self._data += data
        begin = self._data.find(_BEGIN)
        self._data = self._data[-len(_BEGIN) :] if begin < 0 else self._data[begin : begin + DUMP_MAX]
        return _END in self._data or len(self._data) == DUMP_MAX

    def format_stack(self, classes: Container[str]) -> str:
        """Return the threads that execute these classes, given by internal name; empty if there is none."""
        threads = self._data.decode(errors="replace").split("\n\n")
        report = "".join(f"{line}\n" for thread in threads for line in _describe_thread(thread, classes))
        whole_lines = report.encode()[:STACK_MAX].rpartition(b"\n")
        return b"".join(whole_lines[:2]).decode()


def _describe_thread(text: str, classes: Container[str]) -> Iterator[str]:
    """Yield a thread's name and state, the library method that the program has called, and its own frames."""
    lines = [line[:_LINE_MAX] for line in text.strip("\n").split("\n")]
    name = _THREAD.match(lines[0])
    state = _STATE.match("".join(lines[1:2]))
    frames = [frame for line in lines if (frame := _FRAME.fullmatch(line))]
    hooks = [index for index, frame in enumerate(frames) if frame[1].startswith(_HOOKS)]
    frames = frames[max(hooks, default=-1) + 1 :]
    own = [
        index
        for index, frame in enumerate(frames)
        if frame[1].rpartition(".")[0].replace(".", "/") in classes
    ]
    if name is None or state is None or not own:
        return
    yield f'Thread "{name[1]}" ({state[1].lower().replace("_", " ")})'
    shown = [own[0] - 1, *own] if own[0] else own
    for index in shown[:FRAMES_MAX]:
        method, module, place = frames[index].groups()
        yield f"\tat {module}/{method}({place})" if module else f"\tat {method}({place})"
    if len(shown) > FRAMES_MAX:
        yield f"\t... {len(shown) - FRAMES_MAX} more"
