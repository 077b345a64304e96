"""Assigns results to the rubric's test methods that differ only in the types of their parameters."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping
from itertools import product

from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.doubts import Answer, Doubt, confirm
from cluster.teaching.scoring.points.responses import UnitResult
from cluster.teaching.scoring.points.rubric import Item, TestId


def match_overloads(
    listed: Mapping[TestId, UnitResult], items: Mapping[TestId, Item]
) -> dict[TestId, UnitResult]:
    """Give each overload the result with its signature, name and tags, and use positions only among equals.

    An id has only the position, which a submission changes if it lacks the type of a parameter.
    """
    groups: dict[tuple[str, str, int], list[TestId]] = defaultdict(list)
    for unit in sorted(items):
        groups[unit.overload_key].append(unit)
    matched = {unit: result for unit, result in listed.items() if unit not in items}
    for units in groups.values():
        unused = {unit: listed[unit] for unit in units if unit in listed}
        candidates = ((_compare(items[unit], listed[at]), unit, at) for unit, at in product(units, unused))
        for _mismatch, unit, position in sorted(candidates):  # the most similar pairs are matched first
            if unit not in matched and position in unused:
                matched[unit] = unused.pop(position)
    return matched


def _compare(item: Item, result: UnitResult) -> tuple[bool, bool, bool]:
    """Return the differences between a test and a result. Each outweighs all later ones."""
    name = result.display_name.removesuffix("()")
    return item.signature != result.signature, item.tags != frozenset(result.tags), item.name != name


def check_overloads(items: Iterable[Item]) -> Iterator[Doubt]:
    """Doubt overloads with different points whose parameters' types have the same simple names."""
    kinds = {(item.unit.test_class, item.signature, item.points) for item in items if item.unit}
    for name, count in Counter(f"{owner}.{signature}" for owner, signature, _ in kinds if signature).items():
        if count > 1:
            answers = (Answer("Rename them"), confirm(f"{name} is overloaded", "Grade with these names"))
            cause = f"{count} tests with different points are called `{name}`, and may be mixed up"
            yield Doubt(cause, answers, code=codes.UNCLEAR_TEST_NAME)
