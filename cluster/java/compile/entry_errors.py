"""Explains why a program has no entry point, and names the method that was probably meant as one."""

from __future__ import annotations

import re
from collections.abc import Collection, Generator, Iterable, Mapping, Sequence
from contextlib import suppress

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
)
from cluster.java.compile.line_numbers import read_lines
from cluster.java.compile.main_methods import (
    MAIN,
    RUN,
    SHORT_FORMS,
    WITH_ARGUMENTS,
    WITHOUT_ARGUMENTS,
    Hierarchy,
    is_instantiable,
    is_run,
)
from cluster.wire.hints import NO_ENTRY_POINT, SHORT_MAIN, WRONG_MAIN, Hint, quote_code

NAMED_MAX = 10
"""Maximum number of classes that a message names."""

_WORDS = ((PUBLIC, "public"), (PRIVATE, "private"), (STATIC, "static"), (ABSTRACT, "abstract"))

_USUAL_MAIN = "`public static void main(String[] args)`"
_USUAL_RUN = "a class with `public String run()` and a public no-argument constructor"

_OWN_STRING = re.compile(r"main\(\[L(?!java/lang/)(?:[^;]*[/$])?String;\)V")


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


def list_names(names: Collection[str]) -> str:
    return (", ".join(sorted(names)[:NAMED_MAX]) or "none") + (", ..." if len(names) > NAMED_MAX else "")


def refuse(reason: str) -> NoEntry:
    return NoEntry(quote_code(reason), Hint(NO_ENTRY_POINT, f"{reason[0].upper()}{reason[1:]}."))


def explaining(
    lead: str, subject: str, classes: Sequence[ClassFile], hierarchy: Hierarchy, contents: Mapping[str, bytes]
) -> Generator[None, None, NoEntry]:
    """Explain why none of these classes starts; `contents` are the class files of the program's sources."""
    miss = yield from _finding_uncallable_main(classes, hierarchy)
    miss = miss or _find_wrong_main(classes, hierarchy) or _find_wrong_run(classes)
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


def _finding_uncallable_main(
    classes: Iterable[ClassFile], hierarchy: Hierarchy
) -> Generator[None, None, _NearMiss | None]:
    """Find a right `main` that is not static, in a class of which `java` can't create an object."""
    # A concrete class is more likely meant than the abstract class or interface from which it inherits.
    for found in sorted(classes, key=lambda each: bool(each.flags & (ABSTRACT | INTERFACE))):
        if main := hierarchy.select_main(found):
            cause = _why_not_instantiable(found, "no non-private constructor without parameters")
            message = (
                f"`main` is not static, so Java needs an object of `{found.name}`, but {cause}. "
                f"Change that, or write {_USUAL_MAIN}."
            )
            return _NearMiss(main.owner, main.method, Hint(WRONG_MAIN, message))
        yield
    return None


def _find_wrong_main(classes: Iterable[ClassFile], hierarchy: Hierarchy) -> _NearMiss | None:
    for found in classes:
        for method in found.methods:
            if method.name.lower() == MAIN and (hint := _explain_main(found, method, hierarchy)):
                return _NearMiss(found, method, hint)
    return None


def _explain_main(found: ClassFile, method: Method, hierarchy: Hierarchy) -> Hint | None:
    if _OWN_STRING.fullmatch(method.name + method.descriptor):
        return Hint(
            WRONG_MAIN, "`main` takes the program's own class `String`, not Java's. Rename that class."
        )
    has_short_forms = hierarchy.allows_short_forms(found)
    is_callable = bool(method.flags & STATIC) or is_instantiable(found)
    # With `public` or `String[]`, the author more likely forgot a part of the usual form.
    looks_short = (method.name, method.descriptor) == (MAIN, "()V") and not method.flags & (PUBLIC | PRIVATE)
    if looks_short and is_callable and not has_short_forms:
        jdk = hierarchy.get_jdk(found)
        return Hint(
            SHORT_MAIN,
            f"`{_declared(method)}` needs Java {SHORT_FORMS} or newer. In Java {jdk}, write {_USUAL_MAIN}.",
            {"needed": SHORT_FORMS, "used": jdk},
        )
    parameters = (WITH_ARGUMENTS, WITHOUT_ARGUMENTS) if has_short_forms else WITH_ARGUMENTS
    requirements = {
        "be written in lower case": method.name == MAIN,
        "be public": not method.flags & PRIVATE if has_short_forms else method.flags & PUBLIC,
        "be static": is_callable if has_short_forms else method.flags & STATIC,
        "return `void`": method.descriptor.endswith(")V"),
        "take a `String[]`": method.descriptor.startswith(parameters),
    }
    faults = " and ".join(text for text, is_met in requirements.items() if not is_met)
    message = f"`{method.name}` must {faults.replace(' and be ', ' and ')}. Write {_USUAL_MAIN}."
    return Hint(WRONG_MAIN, message) if faults else None


def _find_wrong_run(classes: Iterable[ClassFile]) -> _NearMiss | None:
    for found in classes:
        for method in found.methods:
            if is_run(method) and not is_instantiable(found, PUBLIC):
                why = _why_not_instantiable(found, "no public constructor without parameters")
                cause = f"`{found.name}` has `run()`, but {why}"
            elif method.name.lower() == RUN and not is_run(method):
                cause = f"`{_declared(method)}` of `{found.name}` is not an entry point"
            else:
                continue
            hint = Hint(NO_ENTRY_POINT, f"{cause}. Write {_USUAL_MAIN}, or {_USUAL_RUN}.")
            return _NearMiss(found, method, hint)
    return None


def _why_not_instantiable(found: ClassFile, missing_constructor: str) -> str:
    if found.flags & INTERFACE:
        return "it is an interface"
    return "it is abstract" if found.flags & ABSTRACT else f"it has {missing_constructor}"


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
