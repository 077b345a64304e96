"""Removes hidden tests from JUnit sources, with the members that only they use. Lines keep their numbers.

Members are matched by simple name, so one that shares its name with a visible test's member stays.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping

from cluster.source.java_text import find_words
from cluster.source.junit_source import Outline, Selection
from cluster.source.lexer import blank_comments
from cluster.source.members import Member
from cluster.teaching.scoring.tasks.used_members import blank_members, select_used

Signature = tuple[str, str, int]
"""A test: the class that runs it, its method, and the number of parameters."""

_CALLED_IMPLICITLY = frozenset({"setUp", "tearDown", "suite", "toString", "equals", "hashCode"})


def blank_hidden_tests(
    sources: Mapping[str, str], hidden: Collection[Signature], visible: Collection[Signature]
) -> dict[str, str]:
    """Return the sources with spaces in place of the hidden tests, of their helpers and of all comments."""
    texts = {file: blank_comments(text) for file, text in sources.items()}
    outline = Outline(texts.values())
    shown = _select_visible(outline, visible)
    secret = _select_secret(outline, hidden, shown)
    words = _index_words(texts.values(), outline)
    kept = _find_kept(words, shown, secret)
    blanked = {}
    for file, members in zip(texts, outline.members, strict=True):
        removed = [member for member in members if member not in kept]
        blanked[file] = blank_members(texts[file], removed)
    return blanked


def _select_visible(outline: Outline, visible: Collection[Signature]) -> Selection:
    shown = Selection()
    for test_class, method, parameters in visible:
        shown.classes.update(outline.find_classes(test_class))
        shown.methods.update(outline.find_methods(test_class, method, parameters))
    return shown


def _select_secret(outline: Outline, hidden: Collection[Signature], shown: Selection) -> Selection:
    """Return the methods that must go, and the classes that only hidden tests consist of."""
    secret = Selection()
    for test_class, method, parameters in hidden:
        own_classes = outline.find_classes(test_class) - shown.classes
        methods = set(outline.find_methods(test_class, method, parameters))
        # A visible test may inherit the same method. It stays if the hidden test's whole class goes.
        if own_classes:
            methods = methods - shown.methods
        secret.classes.update(own_classes)
        secret.methods.update(methods)
    return secret


def _index_words(texts: Iterable[str], outline: Outline) -> dict[Member, set[str]]:
    """Return the words of every member, in source order. A type has only those of its header."""
    words = {}
    for text, members in zip(texts, outline.members, strict=True):
        for member in members:
            words[member] = find_words(text[member.start : member.header_end])
    return words


def _find_kept(words: Mapping[Member, set[str]], shown: Selection, secret: Selection) -> set[Member]:
    """Return the members that students see.

    A helper goes if it loses its last user with the hidden tests. A helper that never had a user stays, and
    so does all that it names, or it would not compile.
    """
    helpers = _find_helpers(words.keys(), shown, secret)
    used_by_any_test = select_used(words, optional=helpers, removed=())
    used_by_visible_tests = select_used(words, optional=helpers | secret.classes, removed=secret.methods)
    secret_helpers = helpers & (used_by_any_test - used_by_visible_tests)
    return select_used(words, optional=secret_helpers | secret.classes, removed=secret.methods)


def _find_helpers(members: Iterable[Member], shown: Selection, secret: Selection) -> set[Member]:
    """Return the imports, top-level types and members of test classes that matter only if code names them."""
    test_classes = shown.classes | secret.classes
    test_methods = shown.methods | secret.methods
    helpers = set()
    for member in members:
        is_beside_tests = member.owner is None or member.owner in test_classes
        is_used_by_name = member.is_plain and _CALLED_IMPLICITLY.isdisjoint(member.names)
        if is_beside_tests and is_used_by_name:
            helpers.add(member)
    return helpers - test_classes - test_methods
