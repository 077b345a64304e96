"""Formats a program's windows for a model: a line about each, and its picture if the result has room."""

from __future__ import annotations

from typing import Annotated

import msgspec
from msgspec import Meta

from cluster.api.schemas import ProgramResult
from cluster.api.trace_text import escape_controls
from cluster.gateway.mcp.returned_files import IMAGE_BYTES_MAX, IMAGES_MAX, select_images
from cluster.limits import MIB
from cluster.wire.windows import Picture


class WindowAnswer(msgspec.Struct, frozen=True, kw_only=True):
    """A window that was visible at the end. The front one is first."""

    title: str
    note: Annotated[str, Meta(description="Its size, and which image shows it.")]

    def text(self) -> str:
        return f'Window "{escape_controls(self.title)}" ({self.note})'


def select_pictures(result: ProgramResult) -> list[Picture]:
    """Return the pictures that are attached after the returned images. Equal windows share one."""
    fitting = dict.fromkeys(each for each in _list_from_front(result) if len(each.png) <= IMAGE_BYTES_MAX)
    return list(fitting)[: IMAGES_MAX - len(select_images(result))]


def format_windows(result: ProgramResult) -> tuple[WindowAnswer, ...]:
    first = len(select_images(result)) + 1
    notes = {each: f"attached image {number}" for number, each in enumerate(select_pictures(result), first)}
    omitted = f"not shown: a result has at most {IMAGES_MAX} images of {IMAGE_BYTES_MAX // MIB} MiB"
    return tuple(
        WindowAnswer(
            title=each.title, note=f"{each.width} x {each.height} pixels; {notes.get(each, omitted)}"
        )
        for each in _list_from_front(result)
    )


def _list_from_front(result: ProgramResult) -> list[Picture]:
    return [picture for run in result.runs for picture in reversed(run.windows or ())]
