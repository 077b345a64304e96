"""Says how to send the files and classes that a program has missed, although they exist here."""

from __future__ import annotations

import os
import posixpath
import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from itertools import product
from pathlib import Path

from cluster.api.schemas import FILES_MAX, SOURCE_ENDING, ProgramResult
from cluster.cli.data_finder import find_source_root, list_class_path, list_data, list_packages, uses_files
from cluster.cli.data_selection import is_sendable, is_visible
from cluster.cli.program_forms import Form, ProgramForms
from cluster.cli.sources import common_names
from cluster.formatting import abbreviate, shown
from cluster.projects.data_files import list_mentioned_files
from cluster.source.declarations import list_classes
from cluster.wire.jobs import Verdict

_SCANNED_MAX = 65_536
"""Characters that are searched for names, of the input and at the end of each output."""
_UNSENDABLE_SHOWN = 3
_WORDS_MAX = 500

# The JDK's exceptions, whether they are uncaught or printed. A match counts only if the file exists here.
_NOT_FOUND = re.compile(
    r"^(.{1,400}) \(No such file or directory\)|NoSuchFileException: (.{1,255})", re.MULTILINE
)
_CLASS_NOT_FOUND = re.compile(r"ClassNotFoundException: (\w{1,255}(?:\.\w{1,255}){0,20})")


def explain_missing_data(
    result: ProgramResult,
    form: Form,
    forms: ProgramForms,
    arguments: Sequence[str],
    stdin: bytes,
    *,
    is_protected: bool,
) -> list[str]:
    """Return hints for the files and resources that the program has probably missed.

    Args:
        arguments: the command line after `javacluster run`.
        stdin: the program's input, in which a user may have named a file.
        is_protected: the program is somebody else's, and must not choose among the resources.
    """
    if not (result.runs or result.unit_tests):
        return []
    sent = {*(form.program.files or ()), *form.texts}
    names = [*_read_exceptions(result), *form.found.withheld]
    if uses_files(form.texts.values()):
        lines = stdin[:_SCANNED_MAX].decode(errors="replace").splitlines()[:FILES_MAX]
        names += [name for line in lines if os.path.exists(name := line.strip())]
    resources = {}
    if _may_have_failed(result):
        indirect = list_mentioned_files(form.added.values())[:_WORDS_MAX]
        names += filter(os.path.isfile, filter(is_sendable, indirect))
        typed = list_mentioned_files([stdin])[:_WORDS_MAX]
        resources = {} if is_protected else _find_resources([*typed, *indirect], form, forms)
    hints = []
    additions: dict[str, Path] = {}
    for name in dict.fromkeys(map(posixpath.normpath, names)):
        places = [Path(name), *(file.parent / name for file in forms.files[:1])]
        may_be_folder = name in form.found.withheld or _is_missed_folder(name, sent)
        exists = os.path.exists if may_be_folder else os.path.isfile
        if name in sent or (local := next(filter(exists, places), None)) is None:
            continue
        if is_sendable(name):
            additions[name] = local
        else:
            hints.append(_explain_unsendable(name))
    paths = common_names([Path(os.path.abspath(file)) for file in (*additions.values(), *forms.files)])
    moved = [f'"{name}" as "{path}"' for name, path in zip(additions, paths, strict=False) if name != path]
    change = f"open {', '.join(moved)}, and " if moved else ""
    return [*hints[:_UNSENDABLE_SHOWN], *_describe(additions | resources, arguments, change)]


def _find_resources(names: Sequence[str], form: Form, forms: ProgramForms) -> dict[str, Path]:
    """Return the unsent files that have these names on the class path, but not in the current folder."""
    names = [name for name in names if is_sendable(name) and not os.path.isfile(name)]
    roots = list_class_path(form.origins.texts) if names else []
    sent = set(map(os.path.abspath, forms.list_files(form)))
    missed: dict[str, Path] = {}
    for name, root, package in product(names, roots, list_packages(form.texts.values())):
        file = root / package / name
        if os.path.isfile(file) and os.path.abspath(file) not in sent and is_visible(root, package + name):
            missed.setdefault(name, file)
    return missed


def explain_missing_classes(result: ProgramResult, form: Form, arguments: Sequence[str]) -> list[str]:
    """Return a hint for the classes that `Class.forName` has missed, if their sources are here."""
    names = set(_CLASS_NOT_FOUND.findall("\n".join(_list_outputs(result)))[:FILES_MAX])
    if not names:
        return []
    names -= list_classes(form.texts.values())
    roots = {find_source_root(file, text) for file, text in form.origins.texts.items()}
    missed = {}
    for name, root in product(sorted(names), sorted(roots)):
        file = root / (name.replace(".", "/") + SOURCE_ENDING)
        if file.is_relative_to(Path.cwd()):
            file = file.relative_to(Path.cwd())
        if os.path.isfile(file):
            # The next class is probably in the same package. A folder without one may hold anything.
            missed[name] = file.parent if "." in name else file
    started = result.compilation.main_class if result.compilation and result.runs else ""
    is_chosen = any(word.startswith("--main-class") for word in arguments)
    # An added class may have a `main` too.
    options = ["--main-class", started] if started and not is_chosen else []
    return _describe(missed, [*options, *arguments])


def _may_have_failed(result: ProgramResult) -> bool:
    """Whether a program has failed, has printed an exception, or has windows, which omit images silently."""
    if result.verdict is not Verdict.OK or any(run.windows for run in result.runs):
        return True
    return any("Exception" in text for text in _list_outputs(result))


def _is_missed_folder(name: str, sent: set[str]) -> bool:
    """Whether a folder below the current one has unsent data. An input such as `/` or `.` means none."""
    if not (is_sendable(name) and os.path.isdir(name) and is_visible(Path(), name)):
        return False
    return not sent.issuperset(list_data(Path(), name))


def _list_outputs(result: ProgramResult) -> list[str]:
    """Return the ends of the texts in which a program may have printed an exception."""
    texts = [text for run in result.runs for text in (run.stderr, run.stdout)]
    texts += [test.trace for test in result.unit_tests or ()]
    return [text[-_SCANNED_MAX:] for text in texts]


def _read_exceptions(result: ProgramResult) -> Iterator[str]:
    """Yield the possible file names in the messages of exceptions, which any text may precede."""
    for text in _list_outputs(result):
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


def format_command(arguments: Sequence[str], additions: Sequence[str]) -> str:
    """Return the command line of `javacluster run` with further words before the program's arguments."""
    end = arguments.index("--") if "--" in arguments else len(arguments)
    words = ["javacluster", "run", *arguments[:end], *additions, *arguments[end:]]
    if os.name != "nt":
        return shlex.join(words)
    from subprocess import list2cmdline  # slow to import, and `run` needs the module for nothing else

    return list2cmdline(words)


def _describe(missed: Mapping[str, Path], arguments: Sequence[str], change: str = "") -> list[str]:
    """Return the hint with the command line that also sends these files, if there are any."""
    paths = [
        f"./{path}" if str(path).startswith("-") else str(path) for path in dict.fromkeys(missed.values())
    ]
    hint = f"hint: the program did not get {abbreviate(list(missed))}. To send it, {change}use:"
    return [shown(f"{hint}\n  {format_command(arguments, paths)}")] if missed else []
