"""Warns of the files that the tests give to a program, and that Run in an exercise does not."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Iterator

from cluster.formatting import abbreviate
from cluster.projects.data_files import NamedPaths
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.model.offers import offer_list
from cluster.teaching.scoring.model.settings import ARGUMENT, FILE
from cluster.teaching.scoring.points.java_names import collect_literals
from cluster.teaching.scoring.tasks.visible_part import find_given


def describe_missing_in_run(assignment: Assignment, solution: Iterable[str]) -> Iterator[str]:
    """Yield a warning if the solution's sources, or the code that students get, name unshown data files."""
    shown = assignment.shown or ()
    public = (*assignment.select(Role.STUDENT), *find_given(assignment))
    literals = collect_literals([*solution, *(source.text for source in public)])
    named = NamedPaths(literals, assignment.data_paths)
    missing = []
    entries: dict[str, None] = {}
    for file in assignment.data:
        if not (file.is_shown(shown) or file.is_secret or file.is_hidden) and any(map(named.has, file.paths)):
            missing.append(file.project_path)
            # A long list would be of no use, and only a named folder can make one.
            is_named_alone = not literals.isdisjoint(file.paths)
            folder = "" if is_named_alone else named.find_folder(file.module_path)
            entries[file.module + folder.rstrip("/") if folder else file.project_path] = None
    if missing:
        setting = offer_list("show", shown, entries)
        options = " ".join(f"--show {shlex.quote(entry)}" for entry in entries)
        yield (
            f"Run will lack {abbreviate(missing)}, which the solution or the students' code names. If "
            f"students may see that data, write {setting} in {FILE}, or pass {options}"
        )
    if assignment.settings.input_file in literals - {"", ARGUMENT} - assignment.data_paths:
        yield (
            f"Run will lack {assignment.settings.input_file}, which only the tests supply: tell students to "
            "add that file with an input of their own"
        )
