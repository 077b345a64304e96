"""Chooses a program's entry point from its compiled classes, never from its text and never by running it."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Generator, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import product

import attrs

from cluster.java.compile.classfile import (
    ABSTRACT,
    INTERFACE,
    PRIVATE,
    PUBLIC,
    STATIC,
    ClassFile,
    MalformedClass,
    Method,
    parsing,
    run_steps,
)
from cluster.java.compile.line_numbers import read_lines
from cluster.wire.hints import NO_ENTRY_POINT, SEVERAL_MAINS, SHORT_MAIN, WRONG_MAIN, Hint, quote_code
from cluster.wire.jobs import MAIN_CLASS_ADVICE

RUN = "run"
MAIN = "main"

_USUAL = "Main"
"""Name by which a class says that it is the one to start."""

SHORT_FORMS = 25
"""First JDK release with `void main()`, static or not (JEP 512); before it, these forms were a preview."""
_SHORT_PREVIEW = 21
"""First JDK release with that preview (JEP 445)."""

RESERVED = "javacluster.internal."
"""The launcher's package: its classes would hide a program's classes of the same name."""

_JDK_PACKAGES = ("java.", "javax.")
"""Packages whose classes pass on no `main`."""

NAMED_MAX = 10
"""Maximum number of classes that a message names."""

_WORDS = ((PUBLIC, "public"), (PRIVATE, "private"), (STATIC, "static"), (ABSTRACT, "abstract"))

_FILE_NAME_MAX = 255
_PATH_MAX = 4000
"""Maximum bytes of a file's name, as in most file systems, and of the path to a class file."""
_SHOWN = 60
"""Characters shown of a class name that is too long for a file."""

_SUPERCLASSES_MAX = 100
"""Maximum number of classes followed in a chain of superclasses."""

_USUAL_MAIN = "`public static void main(String[] args)`"
_USUAL_RUN = "a class with `public String run()` and a public no-argument constructor"
_STRINGS = "([Ljava/lang/String;)"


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
class Place:
    """A method of the program.

    Attributes:
        path: its source file, in the folder of its package.
        line: the line of its first statement.
    """

    path: str
    method: str
    line: int


@attrs.frozen
class NoEntry:
    """The reason why a program has no entry point.

    Attributes:
        message: the reason in plain text, for clients that read no hints.
        place: the method that was meant as the entry point.
    """

    message: str
    hint: Hint
    place: Place | None = None


@attrs.frozen
class _NearMiss:
    """A method that its author may take for an entry point, and why it is none."""

    owner: ClassFile
    method: Method
    hint: Hint


def choose(
    classes: Iterable[bytes],
    wanted: str = "",
    files: Sequence[str] = ("",),
    beside: Iterable[bytes] = (),
    expected: str = "",
) -> Entry | NoEntry:
    """Find the class to start: the one called `wanted`, else the one public class, else the only candidate.

    Of several candidates the one that is meant starts: see `_meant`.

    Args:
        classes: the compiled class files.
        wanted: a class named by the caller, with dots or slashes; empty for none. Its `main` comes before its
            `run()`.
        files: names of the sources; the one that came without a name is the program, others belong to it.
        beside: classes beside the program's, which are started only if they are `wanted` or `expected`; its
            own may inherit from them.
        expected: binary name of the class that `java NAME` would start. Unless a class is `wanted`, no other
            one starts if this one exists. If it is not empty, `main` comes before `run()`.
    """
    return run_steps(choosing(classes, wanted, files, beside, expected))


def choosing(
    classes: Iterable[bytes],
    wanted: str = "",
    files: Sequence[str] = ("",),
    beside: Iterable[bytes] = (),
    expected: str = "",
) -> Generator[None, None, Entry | NoEntry]:
    """Do the work of `choose` in steps of about a millisecond, so that the node can do other work between."""
    parsed: list[ClassFile] = []
    contents: dict[str, bytes] = {}
    by_name: dict[str, _Offering] = {}
    try:
        for data in classes:
            found = yield from parsing(data)
            parsed.append(found)
            contents[found.name] = data
            by_name[found.name] = _offering(found)
            yield
    except MalformedClass as error:
        return _refuse(f"the compiler produced a class file that can't be read: {error}")
    for data in beside:
        with suppress(MalformedClass):  # the JVM says so if the program needs it
            found = yield from parsing(data)
            by_name.setdefault(found.name, _offering(found))
        yield
    if unwritable := next(filter(_too_long, by_name), ""):
        return _refuse(f"the class name {unwritable[:_SHOWN]}... is too long for a file name")
    if any(name.startswith(RESERVED) for name in by_name):
        return _refuse(f"the package `{RESERVED.rstrip('.')}` is reserved: choose another name")
    chosen: Entry | NoEntry | None
    if wanted or expected in by_name:
        name = wanted.replace("/", ".") or expected
        chosen = yield from _named(by_name, name, _launched_kind if expected else _named_kind, contents)
    else:
        chosen = yield from _searching(parsed, by_name, files, expected)
    if chosen is None:
        lead = f"nothing to start: no class offers an entry point (classes: {_list_names(by_name)})"
        return (yield from _explaining(lead, "The program", parsed, contents))
    if isinstance(chosen, Entry) and not wanted:
        return attrs.evolve(chosen, other_mains=(yield from _listing_other_mains(chosen, parsed, by_name)))
    return chosen


def _listing_other_mains(
    chosen: Entry, parsed: Iterable[ClassFile], by_name: Mapping[str, _Offering]
) -> Generator[None, None, tuple[str, ...]]:
    """List the classes that declare a `main` which could start, but does not; the chosen class first."""
    chain = _class_chain(by_name[chosen.main_class], by_name)
    provider = next((each.found.name for each in chain if _declares(each, MAIN)), "")
    others = []
    for found in parsed:
        offering = by_name[found.name]
        if found.name != provider and _declares(offering, MAIN) and _main_kind(offering, by_name):
            others.append(found.name)
        yield
    own = (
        [chosen.main_class] if chosen.kind == RUN and _main_kind(by_name[chosen.main_class], by_name) else []
    )
    return (*own, *sorted(others))


def _searching(
    parsed: list[ClassFile], by_name: Mapping[str, _Offering], files: Sequence[str], expected: str
) -> Generator[None, None, Entry | NoEntry | None]:
    """Find the class to start if none is named, or the expected one does not exist; None if none could."""
    top_level = [found for found in parsed if not found.nested]
    public = [found for found in top_level if found.flags & PUBLIC]
    groups = [public, top_level, parsed] if len(public) == 1 else [top_level, parsed]
    rules: tuple[_Rule, ...] = (_entry_kind,)
    if expected:
        # A package declaration must not let a public class replace the tests in `class Main`.
        simple_name = expected.rpartition(".")[2]
        groups.insert(0, [found for found in top_level if found.name.rpartition(".")[2] == simple_name])
        rules = (_main_kind, _run_kind_without_main)
    for rule, group in product(rules, groups):
        candidates: list[Entry] = []
        for found in group:
            if kind := rule(by_name[found.name], by_name):
                candidates.append(Entry(found.name, kind))
            yield
        if len(candidates) > 1:
            candidates = _meant(candidates, by_name, files)
        if len(candidates) == 1:
            return candidates[0]
        if candidates:
            return _refuse_several([candidate.main_class for candidate in candidates])
    return None


@attrs.frozen
class _Offering:
    """The entry point methods that a class declares, for itself and its subclasses; determined only once.

    Attributes:
        run, main: whether the class declares `public String run()`, or the usual form of `main`.
        short: whether it declares a shorter form of `main` that is static.
        short_object: whether it declares a shorter form of `main` that needs an object.
        any_main: whether it declares any method called `main`.
    """

    found: ClassFile
    run: bool
    main: bool
    short: bool
    short_object: bool
    any_main: bool


_Rule = Callable[[_Offering, Mapping[str, _Offering]], str]
"""Returns the kind of entry point that a class offers, or an empty string."""


def _offering(found: ClassFile) -> _Offering:
    short = [method for method in found.methods if _is_short(method)]
    return _Offering(
        found,
        run=any(map(_is_run, found.methods)),
        main=any(map(_is_main, found.methods)),
        short=any(method.flags & STATIC for method in short),
        short_object=any(not method.flags & STATIC for method in short),
        any_main=any(method.name == MAIN for method in found.methods),
    )


def _meant(candidates: list[Entry], by_name: Mapping[str, _Offering], files: Sequence[str]) -> list[Entry]:
    """Reduce several candidates to the one that is meant, as far as the program shows.

    Classes of the source without a name go before those of files that were sent along. Of these, the class
    that a single file is named after is meant, else `Main`, else the one that does not inherit its `main`.
    """
    others = {_file_name(name) for name in files if name}
    if "" in files:
        of_program = [each for each in candidates if by_name[each.main_class].found.source not in others]
        candidates = of_program or candidates
    of_file = _file_name(files[0]).removesuffix(".java") if len(files) == 1 else ""
    for name in (of_file, _USUAL):
        called = [each for each in candidates if _simple_name(each.main_class) == name]
        if len(called) == 1:
            return called
    return [each for each in candidates if _declares(by_name[each.main_class], each.kind)] or candidates


def _file_name(path: str) -> str:
    return path.rpartition("/")[2]


def _simple_name(name: str) -> str:
    return re.split(r"[.$]", name)[-1]


def _declares(offering: _Offering, kind: str) -> bool:
    """Whether a class has its entry point itself; `run()` counts wherever it comes from."""
    return kind == RUN or offering.main or offering.short or offering.short_object


def _named(
    by_name: Mapping[str, _Offering], wanted: str, rule: _Rule, contents: Mapping[str, bytes]
) -> Generator[None, None, Entry | NoEntry]:
    offering = by_name.get(wanted) or by_name.get(wanted.replace(".", "$"))
    if offering is None:
        return _refuse(f"the class `{wanted}` is not among the compiled classes: {_list_names(by_name)}")
    if kind := rule(offering, by_name):
        return Entry(offering.found.name, kind)
    lead = f"the class `{wanted}` offers no entry point"
    return (yield from _explaining(lead, f"`{wanted}`", [offering.found], contents))


def _list_names(names: Collection[str]) -> str:
    return (", ".join(sorted(names)[:NAMED_MAX]) or "none") + (", ..." if len(names) > NAMED_MAX else "")


def _refuse(reason: str) -> NoEntry:
    return NoEntry(quote_code(reason), Hint(NO_ENTRY_POINT, f"{reason[0].upper()}{reason[1:]}."))


def _refuse_several(names: list[str]) -> NoEntry:
    reason = f"classes could be started: {_list_names(names)}"
    return NoEntry(
        quote_code(f"several {reason}; call one of them `{_USUAL}`{MAIN_CLASS_ADVICE}"),
        Hint(SEVERAL_MAINS, f"Several {reason}. Call one of them `{_USUAL}`."),
    )


def _explaining(
    lead: str, subject: str, classes: Sequence[ClassFile], contents: Mapping[str, bytes]
) -> Generator[None, None, NoEntry]:
    """Explain why none of these classes starts; `contents` are the class files of the program's sources."""
    miss = _find_wrong_main(classes) or _find_wrong_run(classes)
    if miss is None:
        hint = Hint(NO_ENTRY_POINT, f"{subject} has no `main` method. Add {_USUAL_MAIN}.")
        return NoEntry(quote_code(f"{lead}: write {_USUAL_MAIN}, or {_USUAL_RUN}"), hint)
    place = None
    name = miss.method.name
    if miss.owner.name in contents:
        with suppress(MalformedClass):
            lines = yield from read_lines(contents[miss.owner.name])
            if line := lines.methods.get(name):
                place = Place("/".join([*miss.owner.name.split(".")[:-1], miss.owner.source]), name, line)
    return NoEntry(quote_code(f"{lead}: {miss.hint.message.removesuffix('.')}"), miss.hint, place)


def _entry_kind(started: _Offering, by_name: Mapping[str, _Offering]) -> str:
    """Return the kind of a class's entry point; `run()` wins where both exist."""
    return _run_kind(started, by_name) or _main_kind(started, by_name)


def _named_kind(started: _Offering, by_name: Mapping[str, _Offering]) -> str:
    """Return the kind of entry point of a class that the caller has named; `main` wins where both exist."""
    return _main_kind(started, by_name) or _run_kind(started, by_name)


def _launched_kind(started: _Offering, by_name: Mapping[str, _Offering]) -> str:
    """Return the kind of entry point of a class that `java NAME` would start."""
    *_, last = _class_chain(started, by_name)
    superclass = last.found.superclass
    if superclass and not superclass.startswith(_JDK_PACKAGES) and not _mentions_main(started, by_name):
        return MAIN  # it may be inherited from a class in a jar, which only the JVM reads
    return _main_kind(started, by_name) or _run_kind_without_main(started, by_name)


def _run_kind(started: _Offering, by_name: Mapping[str, _Offering]) -> str:
    found = started.found
    instantiable = not found.flags & (ABSTRACT | INTERFACE) and _has_constructor(found, PUBLIC)
    return RUN if instantiable and any(each.run for each in _class_chain(started, by_name)) else ""


def _run_kind_without_main(started: _Offering, by_name: Mapping[str, _Offering]) -> str:
    """A `main` that can't be started is an error, and no reason to call `run()` instead."""
    return "" if _mentions_main(started, by_name) else _run_kind(started, by_name)


def _main_kind(started: _Offering, by_name: Mapping[str, _Offering]) -> str:
    found = started.found
    chain = tuple(_class_chain(started, by_name))
    if any(each.main for each in chain):
        return MAIN
    if _has_short_forms(found):
        instantiable = _is_instantiable(found)
        if any(each.short or (instantiable and each.short_object) for each in chain):
            return MAIN
    return ""


def _mentions_main(started: _Offering, by_name: Mapping[str, _Offering]) -> bool:
    return any(each.any_main for each in _class_chain(started, by_name))


def _has_short_forms(found: ClassFile) -> bool:
    return found.release >= (_SHORT_PREVIEW if found.previews else SHORT_FORMS)


def _too_long(name: str) -> bool:
    """Whether a class name is too long for a class file, which plain `javac` reports as an error."""
    path = f"{name.replace('.', '/')}.class".encode(errors="replace")
    return len(path) > _PATH_MAX or any(len(part) > _FILE_NAME_MAX for part in path.split(b"/"))


def _is_run(method: Method) -> bool:
    fits = (method.name, method.descriptor) == ("run", "()Ljava/lang/String;")
    return fits and method.flags & (PUBLIC | STATIC) == PUBLIC


def _is_main(method: Method) -> bool:
    fits = (method.name, method.descriptor) == ("main", "([Ljava/lang/String;)V")
    return fits and method.flags & (PUBLIC | STATIC) == PUBLIC | STATIC


def _is_short(method: Method) -> bool:
    """Whether a method is a non-private `void main()` or `void main(String[])`, static or not (JEP 512)."""
    fits = method.name == "main" and method.descriptor in {"()V", "([Ljava/lang/String;)V"}
    return fits and not method.flags & PRIVATE


def _has_constructor(found: ClassFile, visible: int) -> bool:
    """Whether a class has a non-private constructor without parameters that has the flags `visible`."""
    return any(
        m.name == "<init>"
        and m.descriptor == "()V"
        and not m.flags & PRIVATE
        and m.flags & visible == visible
        for m in found.methods
    )


def _is_instantiable(found: ClassFile) -> bool:
    return not found.flags & (ABSTRACT | INTERFACE) and _has_constructor(found, 0)


_OWN_STRING = re.compile(r"main\(\[L(?!java/lang/)(?:[^;]*[/$])?String;\)V")


def _find_wrong_main(classes: Iterable[ClassFile]) -> _NearMiss | None:
    for found in classes:
        for method in found.methods:
            if method.name.lower() == MAIN and not _is_main(method):
                return _NearMiss(found, method, _explain_main(found, method))
    return None


def _explain_main(found: ClassFile, method: Method) -> Hint:
    if _OWN_STRING.fullmatch(method.name + method.descriptor):
        return Hint(
            WRONG_MAIN, "`main` takes the program's own class `String`, not Java's. Rename that class."
        )
    has_short_forms = _has_short_forms(found)
    is_callable = bool(method.flags & STATIC) or _is_instantiable(found)
    # With `public` or `String[]`, the author more likely forgot a part of the usual form.
    looks_short = _is_short(method) and method.descriptor == "()V" and not method.flags & PUBLIC
    if looks_short and is_callable and not has_short_forms:
        return Hint(
            SHORT_MAIN,
            f"`{_declared(method)}` needs Java {SHORT_FORMS} or newer. In Java {found.release}, write "
            f"{_USUAL_MAIN}.",
            {"needed": SHORT_FORMS, "used": found.release},
        )
    requirements = {
        "be written in lower case": method.name == MAIN,
        "be public": not method.flags & PRIVATE if has_short_forms else method.flags & PUBLIC,
        "be static": is_callable if has_short_forms else method.flags & STATIC,
        "return `void`": method.descriptor.endswith(")V"),
        "take a `String[]`": method.descriptor.startswith((_STRINGS, "()") if has_short_forms else _STRINGS),
    }
    faults = " and ".join(text for text, is_met in requirements.items() if not is_met)
    return Hint(
        WRONG_MAIN, f"`{method.name}` must {faults.replace(' and be ', ' and ')}. Write {_USUAL_MAIN}."
    )


def _find_wrong_run(classes: Iterable[ClassFile]) -> _NearMiss | None:
    for found in classes:
        for method in found.methods:
            if _is_run(method):
                why = _why_not_instantiable(found)
                cause = why and f"`{found.name}` has `run()`, but {why}"
            else:
                is_run = method.name.lower() == RUN
                cause = f"`{_declared(method)}` of `{found.name}` is not an entry point" if is_run else ""
            if cause:
                hint = Hint(NO_ENTRY_POINT, f"{cause}. Write {_USUAL_MAIN}, or {_USUAL_RUN}.")
                return _NearMiss(found, method, hint)
    return None


def _why_not_instantiable(found: ClassFile) -> str:
    if found.flags & INTERFACE:
        return "it is an interface"
    if found.flags & ABSTRACT:
        return "it is abstract"
    return "" if _has_constructor(found, PUBLIC) else "it has no public constructor without parameters"


_PRIMITIVES = {"V": "void", "I": "int", "J": "long", "Z": "boolean", "D": "double", "F": "float"}
_PRIMITIVES |= {"B": "byte", "C": "char", "S": "short"}
_TYPE = re.compile(r"(\[*)(?:L([^;]*);|(.))")


def _declared(method: Method) -> str:
    """Return a method's declaration roughly as its author wrote it."""
    given, _, returned = method.descriptor.removeprefix("(").partition(")")
    words = [word for flag, word in _WORDS if method.flags & flag]
    return " ".join([*words, _types(returned), f"{method.name}({_types(given)})"])


def _types(descriptor: str) -> str:
    return ", ".join(
        (name.rpartition("/")[2] if name else _PRIMITIVES.get(letter, letter)) + "[]" * len(arrays)
        for arrays, name, letter in _TYPE.findall(descriptor)
    )


def _class_chain(started: _Offering, by_name: Mapping[str, _Offering]) -> Iterator[_Offering]:
    """The class and those of its superclasses that belong to the program."""
    current: _Offering | None = started
    for _ in range(_SUPERCLASSES_MAX):
        if current is None:
            return
        yield current
        current = by_name.get(current.found.superclass)
