"""Saves the files that a run has returned, and writes only inside the folder that the user has named."""

from __future__ import annotations

import os
import secrets
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path, PureWindowsPath

import click

from cluster.api.returned_files import describe_omission, is_valid_name
from cluster.api.schemas import ProgramResult
from cluster.errors import EnvironmentFault
from cluster.wire.jobs import Verdict


def choose_return_files(folder: Path | None, patterns: Sequence[str]) -> bool | tuple[str, ...]:
    """Return the request's `return_files` for `--save-files` and `--save`."""
    if folder is None and patterns:
        raise click.UsageError("--save needs --save-files FOLDER")
    if folder is None:
        return False
    return tuple(Path(pattern).as_posix() for pattern in patterns) or True


def save_files(
    result: ProgramResult,
    folder: Path,
    added: Mapping[str, bytes] | None = None,
    rewritable: Iterable[str] = (),
) -> None:
    """Write the returned files, and report each one on standard error.

    Args:
        added: the files that the command has sent unasked. An unchanged one never replaces a file.
        rewritable: those that the program may have written with the same content, which a run doesn't return.

    Raises:
        EnvironmentFault: some files could not be written; the others are saved.
    """
    added = added or {}
    failures = []
    for run in result.runs:
        left_out = {omitted.name for omitted in run.files_omitted or ()}
        left_out.update(run.files_removed or ())
        files = {
            name: added[name] for name in rewritable if run.verdict is Verdict.OK and name not in left_out
        }
        files |= {file.name: file.data for file in run.files or ()}
        for name, data in sorted(files.items()):
            try:
                if added.get(name) == data and os.path.lexists(folder / name):
                    click.echo(_describe_kept(folder / name, data), err=True)
                else:
                    click.echo(f"saved {save_file(name, data, folder)}", err=True)
            except (OSError, ValueError) as error:
                failures.append(f"{name!r}: {getattr(error, 'strerror', None) or error}")
        for omitted in run.files_omitted or ():
            click.echo(f"warning: not saved: {describe_omission(omitted)}", err=True)
        if not (files or run.files_omitted or run.windows):
            click.echo("warning: the program left no files to save", err=True)
    if failures:
        raise EnvironmentFault(f"can't save in {folder}: {'; '.join(failures)}")


def _describe_kept(file: Path, data: bytes) -> str:
    if file.is_file() and file.stat().st_size == len(data) and file.read_bytes() == data:
        return f"unchanged: {file}"
    return f"warning: {file} is not replaced: the program's file is still equal to the one that was sent"


def save_file(name: str, data: bytes, folder: Path) -> Path:
    """Write one file; its name is checked again here, because it comes from the network."""
    parts = name.split("/")
    if not is_valid_name(name) or (os.name == "nt" and any(map(_is_reserved, parts))):
        raise ValueError("this is not a valid name of a file")
    target = folder.joinpath(*parts)
    if not Path(os.path.realpath(target.parent)).is_relative_to(os.path.realpath(folder)):
        raise ValueError("a link in its path leads out of the folder")
    target.parent.mkdir(parents=True, exist_ok=True)
    temporary = target.with_name(f".{secrets.token_hex(8)}")
    try:
        with temporary.open("xb") as stream:
            stream.write(data)
        temporary.replace(target)  # replaces a link, instead of writing through it
    finally:
        temporary.unlink(missing_ok=True)
    return target


def _is_reserved(name: str) -> bool:
    """Return whether Windows takes a name for a device, or for another name."""
    return name.endswith((" ", ".")) or PureWindowsPath(name).is_reserved()
