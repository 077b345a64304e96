"""The messages between a gateway and its reader: the child process that reads what a teacher has uploaded.

Each is a length and MessagePack. The gateway sends one `Task`. The reader may then send `Need`s, each of
which gets a `Supply`, and ends with an `Outcome`. It has no token and no socket.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Annotated

import msgspec

from cluster.api.doubts import Doubt
from cluster.child_pipes import frame
from cluster.limits import MIB
from cluster.teaching.api.authoring import CheckReport, ClassListAsked, Folder, SettingsChange, StatementAsked
from cluster.teaching.api.gradebook import CourseStudent

MESSAGE_BYTES_MAX = 80 * MIB
"""More than the largest version."""

CPU_S = 60
MEMORY_BYTES = 1024 * MIB
"""The reader's CPU time and address space."""

PRELOAD = "--preload"
"""The option with which a reader imports the code of a check before it gets its task."""

RUNS_MAX = 4
"""Programs of one check that run at once."""


class _Message(msgspec.Struct, frozen=True, tag=True):
    """A message that begins with the name of its class."""


class OpenFolder(_Message, frozen=True):
    """Asks for an `OpenedFolder`."""

    folder: Folder


class OpenArchive(_Message, frozen=True):
    """Asks for the `OpenedFolder` in a zip file."""

    name: str
    data: bytes


class PackFolder(_Message, frozen=True):
    """Asks for the bytes of a zip file."""

    folder: Folder


class ChangeSettings(_Message, frozen=True):
    """Asks for a `SettingsText`, given the gateway's highest limits by their names."""

    asked: SettingsChange
    limits_max: dict[str, float] = msgspec.field(default_factory=dict)


class PreviewStatement(_Message, frozen=True):
    """Asks for a `StatementPreview`."""

    asked: StatementAsked


class CheckFolder(_Message, frozen=True):
    """Asks for a `CheckedFolder`."""

    folder: Folder


class PlanClass(_Message, frozen=True):
    """Asks for a `ClassListPlan`, given a course's ID column, its students, and the dropped ones' IDs."""

    asked: ClassListAsked
    id_column: str
    known: tuple[CourseStudent, ...]
    dropped: frozenset[str] = frozenset()


Task = OpenFolder | OpenArchive | PackFolder | ChangeSettings | PreviewStatement | CheckFolder | PlanClass


class CheckedFolder(msgspec.Struct, frozen=True):
    """The encoded version of a folder, with its kept files."""

    content: bytes
    report: CheckReport


class NeedRuntimes(_Message, frozen=True):
    """Asks for the response to `GET /v1/runtimes`."""


class NeedRuns(_Message, frozen=True):
    """Asks for the results of programs: the JSON of each `RunRequest`, and the uploads that these name."""

    requests: Annotated[tuple[bytes, ...], msgspec.Meta(max_length=RUNS_MAX)]
    uploads: tuple[bytes, ...]


Need = NeedRuntimes | NeedRuns


class Supply(msgspec.Struct, frozen=True):
    """The JSON for a `Need`: the `Runtimes`, or a `JobDocument` for each program."""

    documents: Sequence[bytes]


class Done(_Message, frozen=True):
    """The task's result, in MessagePack."""

    result: bytes


class InputFault(_Message, frozen=True):
    """The fault of the input, for the teacher."""

    detail: str
    is_too_large: bool = False
    doubts: tuple[Doubt, ...] = ()


class NoSpace(_Message, frozen=True):
    """The disk of the reader's directory is full."""


class Crash(_Message, frozen=True):
    """The type and the place of an unexpected error. Its text might quote the solution."""

    place: str


Outcome = Done | InputFault | NoSpace | Crash


def encode_message(message: object) -> bytes:
    """Return a message with its length."""
    return frame(msgspec.msgpack.encode(message))
