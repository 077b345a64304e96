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
from cluster.cli.data_finder import list_data, uses_files
from cluster.cli.data_selection import is_sendable, is_visible
from cluster.cli.program_forms import Form
from cluster.cli.sources import common_names
from cluster.wire.jobs import Verdict

SCANNED_MAX = 65_536
"""Characters that are searched for names, of the input and at the end of each output."""
_NAMES_SHOWN = 3
_WORDS_MAX = 500

_WORD = re.compile(r"[\w./-]+")
_EXTENSION = re.compile(r"\w\.[A-Za-z]\w{0,9}\Z")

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
        lines = stdin[:SCANNED_MAX].decode(errors="replace").splitlines()[:FILES_MAX]
        names += [name for line in lines if os.path.exists(name := line.strip())]
    names += filter(os.path.isfile, list_indirect_names(result, form))
    hints = []
    additions: dict[str, Path] = {}
    for name in dict.fromkeys(map(posixpath.normpath, names)):
        places = [Path(name), *(file.parent / name for file in files[:1])]
        may_be_folder = name in form.found.withheld or _is_missed_folder(name, sent)
        exists = os.path.exists if may_be_folder else os.path.isfile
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


def list_indirect_names(result: ProgramResult, form: Form) -> list[str]:
    """Return the file names in the data files of a program that may have missed one."""
    if not may_have_failed(result):
        return []
    texts = [data[:SCANNED_MAX] for data in form.added.values() if b"\0" not in data]
    return find_file_names(b"\n".join(texts))


def find_file_names(data: bytes) -> list[str]:
    """Return the words with an extension at the start of a text, as relative paths."""
    words = _WORD.findall(data[:SCANNED_MAX].decode(errors="replace"))
    paths = dict.fromkeys(posixpath.normpath(word).lstrip("/") for word in words)
    return [path for path in paths if _EXTENSION.search(path) and is_sendable(path)][:_WORDS_MAX]


def may_have_failed(result: ProgramResult) -> bool:
    """Whether a program has failed, has printed an exception, or has windows, which omit images silently."""
    if result.verdict is not Verdict.OK or any(run.windows for run in result.runs):
        return True
    return any("Exception" in text for text in list_outputs(result))


def _is_missed_folder(name: str, sent: set[str]) -> bool:
    """Whether a folder below the current one has unsent data. An input such as `/` or `.` means none."""
    if not (is_sendable(name) and os.path.isdir(name) and is_visible(Path(), name)):
        return False
    return not sent.issuperset(list_data(Path(), name))


def list_outputs(result: ProgramResult) -> list[str]:
    """Return the ends of the texts in which a program may have printed an exception."""
    texts = [text for run in result.runs for text in (run.stderr, run.stdout)]
    texts += [test.trace for test in result.unit_tests or ()]
    return [text[-SCANNED_MAX:] for text in texts]


def _read_exceptions(result: ProgramResult) -> Iterator[str]:
    """Yield the possible file names in the messages of exceptions, which any text may precede."""
    for text in list_outputs(result):
        for before, after in _NOT_FOUND.findall(text)[:FILES_MAX]:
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


def format_path(path: Path) -> str:
    """Return a path as an argument that is no option."""
    return f"./{path}" if str(path).startswith("-") else str(path)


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
    command = format_command(arguments, [format_path(path) for path in additions.values()])
    listed = ", ".join(list(additions)[:_NAMES_SHOWN]) + (", …" if len(additions) > _NAMES_SHOWN else "")
    change = f"open {', '.join(moved)}, and " if moved else ""
    return f"hint: the program did not get {listed}. To send it, {change}use:\n  {command}"
