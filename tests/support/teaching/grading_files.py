"""A JUnit test for assignments, and the points of grades by student."""

from __future__ import annotations

from collections.abc import Iterator

from cluster.teaching.scoring.points.grades import Grade

TEST = "import org.junit.jupiter.api.Test; public class BankTest { @Test void pays() { } }"


def points(grades: Iterator[Grade]) -> dict[str, float | None]:
    return {grade.name: grade.points for grade in grades}
