"""The options of `javacluster run` for protected tests, and the request's field that they make."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import attrs
import click

from cluster import client
from cluster.api.schemas import SOURCE_ENDING
from cluster.cli.class_path import select_jars
from cluster.cli.sources import files_of, read_data, read_sources


@attrs.frozen
class ProtectedTests:
    """The tests of a command line.

    Attributes:
        files: their files, which are not part of the program even if its folder has them.
        jars: those that go to the class path.
        fields: the request's `unit_tests`; empty without protected tests.
    """

    files: Sequence[Path] = ()
    jars: Sequence[Path] = ()
    fields: dict[str, Any] = attrs.Factory(dict)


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
    contents = read_sources(sources) | {name: client.content_of(each) for name, each in data.items()}
    names = {name: value for name, value in (("trusted", trusted), ("submitted_classes", submitted)) if value}
    return ProtectedTests(files, jars, {"files": contents, "protected": allowed or True, **names})
