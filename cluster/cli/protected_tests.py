"""The options of `javacluster run` for protected tests, and the request's field that they make."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import click
import msgspec
from msgspec import UNSET

from cluster.api.requests import encode_files
from cluster.api.schemas import SOURCE_ENDING, UnitTestsAsked
from cluster.cli.class_path import select_jars
from cluster.cli.sources import files_of, read_data, read_sources


class ProtectedTests(msgspec.Struct, frozen=True):
    """The tests of a command line.

    Attributes:
        files: their files, which are not part of the program even if its folder has them.
        jars: those that go to the class path.
        unit_tests: that field of the request; None without protected tests.
    """

    files: Sequence[Path] = ()
    jars: Sequence[Path] = ()
    unit_tests: UnitTestsAsked | None = None


def read_protected_tests(
    paths: Sequence[Path], allowed: Sequence[str], trusted: Sequence[str], submitted: Sequence[str]
) -> ProtectedTests:
    """Read the files and folders of `--protected`.

    Raises:
        click.UsageError: the options lack test sources.
        JobError: a file can't be read.
    """
    if not (paths or allowed or trusted or submitted):
        return ProtectedTests()
    files = files_of(paths)
    sources = [file for file in files if file.suffix == SOURCE_ENDING]
    if not sources:
        raise click.UsageError("there are no protected tests: name their sources or folder with --protected")
    jars = select_jars(files)
    data = read_data([file for file in files if file not in jars], sources)
    unit_tests = UnitTestsAsked(
        files={**read_sources(sources), **encode_files(data)},
        protected=tuple(allowed) or True,
        trusted=tuple(trusted),
        submitted_classes=tuple(submitted) or UNSET,
    )
    return ProtectedTests(files, jars, unit_tests)
