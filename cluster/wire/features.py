"""The features that a node lists in HELLO and WELCOME, and those that a job requires (V2-V4).

Only adjacent releases share a cluster (docs/internals/protocol.md, "Old and new nodes").
"""

from __future__ import annotations

import re
from collections.abc import Collection

from cluster.version import LEVEL
from cluster.wire.jobs import EMPTY_FOLDER, Features, Helper, Judging, Program
from cluster.wire.runtimes import java_need, library_need

UNIT_TESTS = "unit-tests"
"""The job needs a library that the gateway chooses later. Stored jobs without it don't wait behind it."""

JARS = "jars"
"""The job has jars, so its frames may be larger."""

LARGE_INPUTS = "large-inputs"
"""An input consists of several uploads, so the job's frames may be larger, and it stays with its worker."""

INTERACTIVE = "interactive"
"""The job's client sends input while it runs."""

_LEVEL_NAME = re.compile(r"level-([0-9]{1,4})")


def level_need(level: int) -> str:
    """Return the name by which a job asks for nodes of this level or the next."""
    return f"level-{level}"


FEATURES = (level_need(LEVEL), level_need(LEVEL - 1), UNIT_TESTS, JARS, LARGE_INPUTS, INTERACTIVE)
"""All that a job may need of this release."""


def check_release(features: Collection[str]) -> str:
    """Return the reason to refuse a node that lists these features; empty if its release is adjacent."""
    listed = (int(found[1]) for found in map(_LEVEL_NAME.fullmatch, features) if found)
    level = max(listed, default=0)
    if abs(level - LEVEL) <= 1:
        return ""
    release = f"0.{level}" if level else "older than 0.11"
    return (
        f"its release is {release}, and this node's 0.{LEVEL}: update with all nodes stopped "
        "(docs/operate/update.md)"
    )


def list_needs(program: Program, *, interactive: bool = False) -> Features:
    """Return the features, JDKs and libraries that a node needs to run the program as its client asked.

    A program that sets a field which is new in this release must also need `level_need(LEVEL)` (V3).
    """
    all_options = (program.options, *(helper.options for helper in _list_helpers(program.judging)))
    is_used = {
        UNIT_TESTS: program.unit_tests is not None,
        JARS: any(upload.jar for upload in program.uploads),
        LARGE_INPUTS: has_large_input(program),
        INTERACTIVE: interactive,
        level_need(LEVEL): program.options.watches_files or _has_folder_of_tests(program),
    }
    needs = [feature for feature in is_used if is_used[feature]]
    needs += [java_need(asked.java) for asked in all_options if asked.java]
    needs += [library_need(name) for asked in all_options for name in asked.libraries]
    return tuple(dict.fromkeys(needs))


def has_large_input(program: Program) -> bool:
    """Return whether the input of a test consists of several uploads."""
    tests = [upload.number for upload in program.uploads if upload.place == "stdin"]
    return len(set(tests)) < len(tests)


def _has_folder_of_tests(program: Program) -> bool:
    files = program.unit_tests.files if program.unit_tests is not None else ()
    return any(file.name.endswith(f"/{EMPTY_FOLDER}") for file in files)


def _list_helpers(judging: Judging | None) -> list[Helper]:
    """Return the checker and the interactor, which run on the same worker as the program."""
    if judging is None:
        return []
    return [helper for helper in (judging.checker, judging.interactor) if helper is not None]
