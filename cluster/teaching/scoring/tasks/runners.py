"""Finds a student's test runners: sources that name a test class, and that a job does not need.

Such a source would stop protected tests, and it does not compile in a job of input/output tests.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Set

from cluster.source.declarations import find_identifiers, has_entry_point
from cluster.source.usage import find_used
from cluster.teaching.scoring.points.java_names import collect_words, get_top_level_name


def find_runners(own: Mapping[str, str], test_classes: Set[str], used: Set[str]) -> set[str]:
    """Return the names of the sources that name a test class, and that the `used` words do not reach."""
    candidates = _select_candidates(own, test_classes)
    if not candidates or len(candidates) == len(own):  # a request needs a program
        return set()
    reached = find_used(own, used, any_package=True)
    return candidates.difference(reached)


def find_unstarted_runners(
    own: Mapping[str, str], test_classes: Set[str], supplied: Iterable[str], main_class: str
) -> set[str]:
    """Return the runners that input/output tests neither start nor use. `main_class` may be empty."""
    if not (test_classes and (candidates := _select_candidates(own, test_classes))):
        return set()
    others = [*supplied, *(text for name, text in own.items() if name not in candidates)]
    if not main_class and not any(map(has_entry_point, others)):  # the tests can only start a candidate
        return set()
    started = get_top_level_name(main_class or "Main")
    return find_runners(own, test_classes, {started} | collect_words(others))


def _select_candidates(own: Mapping[str, str], test_classes: Set[str]) -> set[str]:
    return {name for name, text in own.items() if not test_classes.isdisjoint(find_identifiers(text))}
