"""A submission: its author, its files, and the program that they contain."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Literal

import attrs

from cluster.api.doubts import Doubt
from cluster.teaching.scoring.model.files import Entry, Tree

Platform = Literal["", "moodle", "canvas", "blackboard", "ilias", "gradescope", "vpl", "lti"]


@attrs.frozen
class Student:
    """The author of a submission, as far as file names identify them.

    Attributes:
        number: the platform's id of the student or group; empty if unknown.
        login: the user name; empty if unknown.
        platform: where the submission was exported; empty if unknown. With `lti`, a platform sent the
            student to an exercise, and gets the grade from the gateway.
        suffix: the end of `name` that was added to tell students of the same name apart.
        course: that of an exercise's student; empty without one.
    """

    name: str
    number: str = ""
    login: str = ""
    platform: Platform = ""
    suffix: str = attrs.field(default="", eq=False)
    course: str = ""


@attrs.frozen
class Submission:
    """The files of one student or group.

    Attributes:
        files: with names relative to the submission.
        notes: remarks for the teacher.
        is_reference: it is the teacher's own, and no evidence of what students submit.
        status: the platform's words for a draft or late work, for the teacher; empty if it is neither.
        doubts: about its author or its version.
    """

    student: Student
    files: Tree
    notes: tuple[str, ...] = ()
    is_reference: bool = False
    status: str = ""
    doubts: tuple[Doubt, ...] = attrs.field(default=(), hash=False)


@attrs.frozen
class Contents:
    """The program in a submission.

    Attributes:
        sources: texts by the names that the compiler expects.
        data: other files by their places in the working directory.
        notes: what a teacher should know: what was left out, and why.
        trouble: why there are no sources; empty if there are.
        jars: paths of its jars, which are never on the class path.
        modules: the program for the tests of each of the assignment's modules, if it has several.
        originals: the files that `sources` were read from, by the same names.
        doubts: about the choice of its files.
    """

    sources: Mapping[str, str]
    data: Mapping[str, bytes]
    notes: tuple[str, ...]
    trouble: str = ""
    jars: tuple[str, ...] = ()
    modules: Mapping[str, Contents] = attrs.Factory(dict)
    originals: Mapping[str, Entry] = attrs.field(factory=dict, eq=False)
    doubts: tuple[Doubt, ...] = ()
