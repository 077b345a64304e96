"""Chooses a program's entry point from its compiled classes, never from its text and never by running it.

This module searches for the class. `main_methods` decides whether a class can start, and `entry_errors`
explains why none can.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Generator, Iterable, Mapping, Sequence
from contextlib import suppress
from itertools import product

import attrs

from cluster.java.compile.classfile import PUBLIC, ClassFile, MalformedClass, parsing, run_steps
from cluster.java.compile.entry_errors import NoEntry, explaining, list_names, refuse
from cluster.java.compile.main_methods import MAIN, RUN, Hierarchy
from cluster.wire.hints import SEVERAL_MAINS, Hint, quote_code
from cluster.wire.jobs import MAIN_CLASS_ADVICE

_USUAL = "Main"
"""Name by which a class says that it is the one to start."""

RESERVED = "javacluster.internal."
"""The launcher's package: its classes would hide a program's classes of the same name."""

_FILE_NAME_MAX = 255
_PATH_MAX = 4000
"""Maximum bytes of a file's name, as in most file systems, and of the path to a class file."""
_SHOWN = 60
"""Characters shown of a class name that is too long for a file."""


@attrs.frozen
class Entry:
    """The class to start, and the kind of its entry point: `run` or `main`.

    Attributes:
        other_mains: the classes whose own `main` was passed over; none if the caller has named the class.
    """

    main_class: str
    kind: str
    other_mains: tuple[str, ...] = attrs.field(default=(), eq=False)


@attrs.frozen
class Search:
    """The fields of a request that decide its entry point.

    Attributes:
        wanted: a class named by the caller, with dots or slashes; empty for none.
        expected: binary name of the class that `java NAME` would start. Unless a class is `wanted`, no other
            one starts if this one exists.
        prefers_run: as in `Options`.
        jdk: as for `Hierarchy`.
    """

    wanted: str = ""
    expected: str = ""
    prefers_run: bool = False
    jdk: int = 0


_Rule = Callable[[ClassFile, Hierarchy], str]
"""Returns the kind of entry point that a class offers, or an empty string."""


def choose(
    classes: Iterable[bytes], search: Search, files: Sequence[str] = ("",), beside: Iterable[bytes] = ()
) -> Entry | NoEntry:
    """Find the class to start: the one that is wanted, else the one public class, else the only candidate.

    Of several candidates the one that is meant starts: see `_meant`. `run()` starts only if no class has a
    `main`, or if the wanted class has none.

    Args:
        classes: the compiled class files.
        files: names of the sources; the one that came without a name is the program, others belong to it.
        beside: classes beside the program's, which are started only if they are wanted or expected; its
            own may inherit from them.
    """
    return run_steps(choosing(classes, search, files, beside))


def choosing(
    classes: Iterable[bytes], search: Search, files: Sequence[str] = ("",), beside: Iterable[bytes] = ()
) -> Generator[None, None, Entry | NoEntry]:
    """Do the work of `choose` in steps of about a millisecond, so that the node can do other work between."""
    parsed: list[ClassFile] = []
    contents: dict[str, bytes] = {}
    hierarchy = Hierarchy(search.jdk)
    try:
        for data in classes:
            found = yield from parsing(data)
            parsed.append(found)
            contents[found.name] = data
            hierarchy.add(found)
            yield
    except MalformedClass as error:
        return refuse(f"the compiler produced a class file that can't be read: {error}")
    for data in beside:
        with suppress(MalformedClass):  # the JVM says so if the program needs it
            hierarchy.add((yield from parsing(data)))
        yield
    names = hierarchy.classes.keys()
    if unwritable := next(filter(_too_long, names), ""):
        return refuse(f"the class name {unwritable[:_SHOWN]}... is too long for a file name")
    if any(name.startswith(RESERVED) for name in names):
        return refuse(f"the package `{RESERVED.rstrip('.')}` is reserved: choose another name")
    chosen: Entry | NoEntry | None
    if search.wanted or search.expected in names:
        chosen = yield from _starting_named(hierarchy, search, contents)
    else:
        chosen = yield from _searching(parsed, hierarchy, files, search)
    if chosen is None:
        lead = f"nothing to start: no class offers an entry point (classes: {list_names(names)})"
        return (yield from explaining(lead, "The program", parsed, hierarchy, contents))
    if isinstance(chosen, Entry) and not search.wanted:
        return attrs.evolve(chosen, other_mains=(yield from _listing_other_mains(chosen, parsed, hierarchy)))
    return chosen


def _listing_other_mains(
    chosen: Entry, parsed: Iterable[ClassFile], hierarchy: Hierarchy
) -> Generator[None, None, tuple[str, ...]]:
    """List the classes that declare a `main` which could start, but does not; the chosen class first."""
    main = hierarchy.find_main(hierarchy.classes[chosen.main_class])
    others = []
    for found in parsed:
        if _has_own_main(found, hierarchy) and not (main and main.owner is found):
            others.append(found.name)
        yield
    own = [chosen.main_class] if main and chosen.kind == RUN else []
    return (*own, *sorted(others))


def _searching(
    parsed: list[ClassFile], hierarchy: Hierarchy, files: Sequence[str], search: Search
) -> Generator[None, None, Entry | NoEntry | None]:
    """Find the class to start if none is named, or the expected one does not exist; None if none could."""
    top_level = [found for found in parsed if not found.nested]
    public = [found for found in top_level if found.flags & PUBLIC]
    groups = [public, top_level, parsed] if len(public) == 1 else [top_level, parsed]
    rules: tuple[_Rule, ...] = (_run_or_main,) if search.prefers_run else (_main, _run)
    if search.expected:
        # A package declaration must not let a public class replace the tests in `class Main`.
        simple_name = search.expected.rpartition(".")[2]
        groups.insert(0, [found for found in top_level if found.name.rpartition(".")[2] == simple_name])
        rules = (_main, _run_without_main)
    for rule, group in product(rules, groups):
        candidates: list[Entry] = []
        inheritors = set()
        for found in group:
            if kind := rule(found, hierarchy):
                candidates.append(Entry(found.name, kind))
                if kind == MAIN and not _has_own_main(found, hierarchy):
                    inheritors.add(found.name)
            yield
        if len(candidates) > 1:
            candidates = _meant(candidates, hierarchy, files)
            candidates = [each for each in candidates if each.main_class not in inheritors] or candidates
        if len(candidates) == 1:
            return candidates[0]
        if candidates:
            return _refuse_several([candidate.main_class for candidate in candidates])
    return None


def _meant(candidates: list[Entry], hierarchy: Hierarchy, files: Sequence[str]) -> list[Entry]:
    """Reduce several candidates to the one that is meant, as far as their names show.

    Classes of the source without a name go before those of files that were sent along. Of these, the class
    that a single file is named after is meant, else `Main`.
    """
    others = {_file_name(name) for name in files if name}
    if "" in files:
        of_program = [each for each in candidates if hierarchy.classes[each.main_class].source not in others]
        candidates = of_program or candidates
    of_file = _file_name(files[0]).removesuffix(".java") if len(files) == 1 else ""
    for name in (of_file, _USUAL):
        called = [each for each in candidates if _simple_name(each.main_class) == name]
        if len(called) == 1:
            return called
    return candidates


def _file_name(path: str) -> str:
    return path.rpartition("/")[2]


def _simple_name(name: str) -> str:
    return re.split(r"[.$]", name)[-1]


def _has_own_main(found: ClassFile, hierarchy: Hierarchy) -> bool:
    main = hierarchy.find_main(found)
    return main is not None and main.owner is found


def _starting_named(
    hierarchy: Hierarchy, search: Search, contents: Mapping[str, bytes]
) -> Generator[None, None, Entry | NoEntry]:
    name = search.wanted.replace("/", ".") or search.expected
    found = hierarchy.classes.get(name) or hierarchy.classes.get(name.replace(".", "$"))
    if found is None:
        return refuse(
            f"the class `{name}` is not among the compiled classes: {list_names(hierarchy.classes)}"
        )
    rules = (_main, _main_in_jar, _run_without_main) if search.expected else (_main, _run)
    for rule in rules:
        if kind := rule(found, hierarchy):
            return Entry(found.name, kind)
    lead = f"the class `{name}` offers no entry point"
    return (yield from explaining(lead, f"`{name}`", [found], hierarchy, contents))


def _refuse_several(names: list[str]) -> NoEntry:
    reason = f"classes could be started: {list_names(names)}"
    return NoEntry(
        quote_code(f"several {reason}; call one of them `{_USUAL}`{MAIN_CLASS_ADVICE}"),
        Hint(SEVERAL_MAINS, f"Several {reason}. Call one of them `{_USUAL}`."),
    )


def _main(found: ClassFile, hierarchy: Hierarchy) -> str:
    return MAIN if hierarchy.find_main(found) else ""


def _run(found: ClassFile, hierarchy: Hierarchy) -> str:
    return RUN if hierarchy.can_run(found) else ""


def _run_or_main(found: ClassFile, hierarchy: Hierarchy) -> str:
    return _run(found, hierarchy) or _main(found, hierarchy)


def _main_in_jar(found: ClassFile, hierarchy: Hierarchy) -> str:
    return MAIN if hierarchy.may_inherit_from_jar(found) and not hierarchy.mentions_main(found) else ""


def _run_without_main(found: ClassFile, hierarchy: Hierarchy) -> str:
    """For `java NAME`, a `main` that can't start is an error, and no reason to call `run()` instead."""
    return "" if hierarchy.mentions_main(found) else _run(found, hierarchy)


def _too_long(name: str) -> bool:
    """Whether a class name is too long for a class file, which plain `javac` reports as an error."""
    path = f"{name.replace('.', '/')}.class".encode(errors="replace")
    return len(path) > _PATH_MAX or any(len(part) > _FILE_NAME_MAX for part in path.split(b"/"))
