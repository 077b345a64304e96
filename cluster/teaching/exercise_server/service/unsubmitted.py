"""Tells unsubmitted work from a draft that only repeats the last attempt or the starter code."""

from __future__ import annotations

from collections.abc import Mapping

import msgspec

from cluster.teaching.api.exercises import PublicFile
from cluster.teaching.exercise_server.store import attempts
from cluster.teaching.exercise_server.store.drafts import DraftRecord


class _DraftFiles(msgspec.Struct):
    """Not a `Draft`, which would refuse the fields that a later release has stored."""

    files: dict[str, str]


def read_files(draft: DraftRecord) -> dict[str, str]:
    return msgspec.msgpack.decode(draft.data, type=_DraftFiles).files


def is_attempt(files: Mapping[str, str], encoded: bytes | None) -> bool:
    """Whether files are the encoded ones of an attempt, if there is one."""
    return encoded is not None and _is_same(files, attempts.decode_files(encoded).files)


def is_starter(files: Mapping[str, str], public: tuple[PublicFile, ...]) -> bool:
    """Whether files are those with which a student begins."""
    return _is_same(
        files, {each.name: each.text for each in public if each.text is not None and not each.locked}
    )


def _is_same(first: Mapping[str, str], second: Mapping[str, str]) -> bool:
    """Ignore line endings, which the editor changes."""
    return first.keys() == second.keys() and all(
        text.replace("\r\n", "\n") == second[name].replace("\r\n", "\n") for name, text in first.items()
    )
