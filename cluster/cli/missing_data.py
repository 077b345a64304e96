"""Says how to send the files that a program has missed on the cluster, although they exist here."""

from __future__ import annotations

import os
import posixpath
import re
import shlex
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path

from cluster.api.schemas import FILES_MAX, ProgramResult
from cluster.cli.data_finder import uses_files
from cluster.cli.data_selection import is_sendable
from cluster.cli.program_forms import Form
from cluster.cli.sources import common_names

_SCANNED_MAX = 65_536
"""Characters that are searched for names, of the input and at the end of each output."""
_NAMES_SHOWN = 3

# The JDK's exceptions, whether they are uncaught or printed. A match counts only if the file exists here.
_NOT_FOUND = re.compile(
    r"^(.{1,400}) \(No such file or directory\)|NoSuchFileException: (.{1,255})", re.MULTILINE
)


def explain_missing_data(
    result: ProgramResult, form: Form, files: Sequence[Path], arguments: Sequence[str], stdin: bytes
) -> list[str]:
    """Return hints for the files that the program has probably missed.

    Args:
        files: those that the command line has sent.
        arguments: the command line after `javacluster run`.
        stdin: the program's input, in which a user may have named a file.
    """
    if not (result.runs or result.unit_tests):
        return []
    sent = {*(form.program.files or ()), *form.texts}
    names = [*_read_exceptions(result), *form.found.withheld]
    if uses_files(form.texts.values()):
        lines = stdin[:_SCANNED_MAX].decode(errors="replace").splitlines()[:FILES_MAX]
        names += [name for line in lines if os.path.isfile(name := line.strip())]
    hints = []
    additions: dict[str, Path] = {}
    for name in dict.fromkeys(map(posixpath.normpath, names)):
        places = [Path(name), *(file.parent / name for file in files[:1])]
        exists = os.path.exists if name in form.found.withheld else os.path.isfile
        if name in sent or (local := next(filter(exists, places), None)) is None:
            continue
        if not is_sendable(name):
            hints.append(_explain_unsendable(name))
            continue
        additions[name] = local
    del hints[_NAMES_SHOWN:]
    if additions:
        hints.append(_explain_additions(additions, files, arguments))
    return hints


def _read_exceptions(result: ProgramResult) -> Iterator[str]:
    """Yield the possible file names in the messages of exceptions, which any text may precede."""
    texts = [text for run in result.runs for text in (run.stderr, run.stdout)]
    texts += [test.trace for test in result.unit_tests or ()]
    for text in texts:
        for before, after in _NOT_FOUND.findall(text[-_SCANNED_MAX:])[:FILES_MAX]:
            words = before.split(" ")
            yield from (" ".join(words[start:]) for start in range(len(words)) if before)
            if after:
                yield after.strip()


def _explain_unsendable(name: str) -> str:
    if is_sendable(Path(name).name):
        return (
            f"hint: {name} exists here, but a program gets only files below its working directory. Copy the "
            f'file to the current folder, and open it as "{Path(name).name}".'
        )
    return (
        f"hint: {name} exists here, but can't be sent as data under this name. Use a copy such as data.txt."
    )


def format_command(arguments: Sequence[str], additions: Sequence[str]) -> str:
    """Return the command line of `javacluster run` with further words before the program's arguments."""
    end = arguments.index("--") if "--" in arguments else len(arguments)
    words = ["javacluster", "run", *arguments[:end], *additions, *arguments[end:]]
    return subprocess.list2cmdline(words) if os.name == "nt" else shlex.join(words)


def _explain_additions(additions: dict[str, Path], files: Sequence[Path], arguments: Sequence[str]) -> str:
    """Return the hint with the command line that also sends these files."""
    places = common_names([Path(os.path.abspath(file)) for file in (*additions.values(), *files)])
    moved = [
        f'"{name}" as "{place}"' for name, place in zip(additions, places, strict=False) if name != place
    ]
    paths = [f"./{path}" if str(path).startswith("-") else str(path) for path in additions.values()]
    command = format_command(arguments, paths)
    listed = ", ".join(list(additions)[:_NAMES_SHOWN]) + (", …" if len(additions) > _NAMES_SHOWN else "")
    change = f"open {', '.join(moved)}, and " if moved else ""
    return f"hint: the program did not get {listed}. To send it, {change}use:\n  {command}"
