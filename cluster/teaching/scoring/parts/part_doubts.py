"""Measures what the doubts of further parts, such as the code rules, would cost a submission."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from cluster.teaching.scoring.model.doubts import Doubt
from cluster.teaching.scoring.model.part import Part
from cluster.teaching.scoring.points.grades import Grade, add_parts
from cluster.teaching.scoring.points.rubric import Rubric


def measure_doubts(rubric: Rubric, grade: Grade, parts: Sequence[Part]) -> Iterator[Doubt]:
    """Yield the doubts whose answer changes the points, with the points either way.

    Args:
        grade: that of the teacher's tests, without the parts.
    """
    for part in parts:
        for doubt, otherwise in zip(part.doubts, part.alternatives, strict=True):
            present = add_parts(rubric, grade, parts)
            other = add_parts(rubric, grade, [otherwise if each is part else each for each in parts])
            if present.points != other.points:
                points = {
                    "points": present.points,
                    "other_points": other.points,
                    "points_max": other.points_max,
                }
                yield replace(doubt, evidence=tuple(replace(each, **points) for each in doubt.evidence))
