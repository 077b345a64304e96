"""The names in stored exercises: classes, fields and the values of enums."""

import typing
from enum import Enum
from pathlib import Path

import attrs
import msgspec
import pytest

from cluster.api.doubts import Doubt
from cluster.archives.member import Member
from cluster.teaching.migrations.exercise_versions import DROPPED_FIELDS
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.published.codec import Codec
from cluster.teaching.scoring.published.stored_names import STORED_CLASSES
from cluster.teaching.scoring.published.version import PublicFile, Version

CLASSES = {**STORED_CLASSES, "version.PublicFile": PublicFile, "version.Version": Version}
NEVER_STORED = (Member, FileReason, Doubt)
"""The codec has a form of its own for files and for their reasons, and a version has no warnings."""
RELEASED = [
    pytest.param(name, set(members.split(", ")), id=f"{file.stem} {name}")
    for file in sorted(Path(__file__).parent.glob("names-*.txt"))
    for line in file.read_text().splitlines()
    for name, _, members in [line.partition(": ")]
]
"""The members of each class in each release."""


def list_members(kind):
    """Return the stored names within a class, and for each whether a stored object must have it."""
    if issubclass(kind, Enum):
        return {member.value: False for member in kind}
    if issubclass(kind, tuple):
        return {name: name not in kind._field_defaults for name in kind._fields}
    if attrs.has(kind):
        return {field.name: field.default is attrs.NOTHING for field in attrs.fields(kind)}
    return {field.name: field.required for field in msgspec.structs.fields(kind)}


def collect_classes(annotation, found):
    is_ours = isinstance(annotation, type) and annotation.__module__.startswith("cluster.")
    if is_ours and annotation not in NEVER_STORED and annotation not in found:
        found.add(annotation)
        if not issubclass(annotation, Enum):
            for hint in typing.get_type_hints(annotation).values():
                collect_classes(hint, found)
    for argument in typing.get_args(annotation):
        collect_classes(argument, found)
    return found


def test_each_class_that_a_version_can_contain_has_a_stored_name():
    assert collect_classes(Version, set()) - set(CLASSES.values()) == set()


@pytest.mark.parametrize(("name", "released"), RELEASED)
def test_a_released_class_keeps_its_members_and_has_defaults_for_new_ones(name, released):
    members = list_members(CLASSES[name])
    assert released - DROPPED_FIELDS <= members.keys()
    assert {member for member, is_required in members.items() if is_required} <= released


def test_a_renamed_class_has_the_same_stored_form():
    before, after = attrs.make_class("Before", ["size"]), attrs.make_class("After", ["size"])
    stored = Codec({"thing": before}).encode(before(1))
    assert Codec({"thing": after}).encode(after(1)) == stored
    assert Codec({"thing": after}).decode(stored) == after(1)
