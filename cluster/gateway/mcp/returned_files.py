"""Formats returned files and windows for a model: images as images, text as text, and a line about each."""

from __future__ import annotations

from typing import Annotated

import msgspec
from msgspec import Meta

from cluster.api.returned_files import describe_omission
from cluster.api.schemas import ProgramResult, ReturnedFile
from cluster.api.trace_text import escape_controls
from cluster.limits import MIB
from cluster.wire.windows import Picture

IMAGE_TYPES = frozenset({"image/png", "image/jpeg", "image/gif", "image/webp"})
"""The formats that models accept."""
IMAGES_MAX = 5
IMAGE_BYTES_MAX = 3 * MIB
TEXT_MAX = 12_000
"""Characters of all text files together."""


class FileAnswer(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A file that the program wrote."""

    name: str
    note: Annotated[str, Meta(description="Its type and size, or why it is not returned.")]
    content: Annotated[str, Meta(description="The content of a text file.")] = ""

    def text(self) -> str:
        return f"File {self.name} ({self.note})" + (f":\n{self.content.rstrip()}" if self.content else "")


def select_images(result: ProgramResult) -> list[ReturnedFile]:
    """Return the files that are attached as images."""
    files = (file for run in result.runs for file in run.files or ())
    images = [file for file in files if file.media_type in IMAGE_TYPES and file.size <= IMAGE_BYTES_MAX]
    return images[:IMAGES_MAX]


def format_files(result: ProgramResult) -> tuple[FileAnswer, ...]:
    """Describe each returned and each omitted file."""
    images = [image.name for image in select_images(result)]
    answers = []
    free = TEXT_MAX
    for run in result.runs:
        for file in run.files or ():
            note = f"{file.media_type}, {file.size} bytes"
            content = ""
            if file.name in images:
                note += f"; attached image {images.index(file.name) + 1}"
            elif file.media_type == "text/plain":
                whole = file.data.decode(errors="replace")
                content = whole[:free]
                free -= len(content)
                note += "" if content == whole else f"; only the first {len(content)} characters are shown"
            elif file.media_type.startswith("image/"):
                note += f"; not shown: write at most {IMAGES_MAX} PNG files of {IMAGE_BYTES_MAX // MIB} MiB"
            answers.append(FileAnswer(name=file.name, note=note, content=content))
        answers += [
            FileAnswer(name=file.name, note=f"not returned: {describe_omission(file)}")
            for file in run.files_omitted or ()
        ]
    return tuple(answers)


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
