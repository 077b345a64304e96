"""Says how to send the resources and classes whose names a program learns only while it runs."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping, Sequence
from itertools import product
from pathlib import Path

from cluster.api.schemas import FILES_MAX, SOURCE_ENDING, ProgramResult
from cluster.cli.data_finder import find_source_root, list_class_path
from cluster.cli.data_selection import is_visible
from cluster.cli.missing_data import (
    find_file_names,
    format_command,
    format_path,
    list_indirect_names,
    list_outputs,
    may_have_failed,
)
from cluster.cli.program_forms import Form, ProgramForms
from cluster.formatting import abbreviate, shown
from cluster.source.declarations import list_classes, read_declarations

_CLASS_NOT_FOUND = re.compile(r"ClassNotFoundException: (\w{1,255}(?:\.\w{1,255}){0,20})")


def explain_missing_resources(
    result: ProgramResult, form: Form, forms: ProgramForms, arguments: Sequence[str], stdin: bytes
) -> list[str]:
    """Return a hint for the local resources that the input or a data file names."""
    if not (result.runs or result.unit_tests) or not may_have_failed(result):
        return []
    names = [*find_file_names(stdin), *list_indirect_names(result, form)]
    names = [name for name in names if not os.path.isfile(name)]  # these have the hint for data files
    if not names:
        return []
    roots = list_class_path(form.origins.texts)
    packages = sorted({"", *(read_declarations(text).folder for text in form.texts.values())})
    sent = set(map(os.path.abspath, forms.list_files(form)))
    missed: dict[str, Path] = {}
    for name, root, package in product(names, roots, packages[:FILES_MAX]):
        file = root / package / name
        if os.path.isfile(file) and os.path.abspath(file) not in sent and is_visible(root, package + name):
            missed.setdefault(name, file)
    return _describe(missed, arguments)


def explain_missing_classes(result: ProgramResult, form: Form, arguments: Sequence[str]) -> list[str]:
    """Return a hint for the classes that `Class.forName` has missed, if their sources are here."""
    names = set(_CLASS_NOT_FOUND.findall("\n".join(list_outputs(result)))[:FILES_MAX])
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


def _describe(missed: Mapping[str, Path], arguments: Sequence[str]) -> list[str]:
    if not missed:
        return []
    paths = [format_path(path) for path in dict.fromkeys(missed.values())]
    command = format_command(arguments, paths)
    return [shown(f"hint: the program did not get {abbreviate(list(missed))}. To send it, use:\n  {command}")]
