"""Writes the files of an assignment for tests of grading."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from cluster.teaching.scoring.points.grades import Grade

TEST = "import org.junit.jupiter.api.Test; public class BankTest { @Test void pays() { } }"


def made(top: Path, **files: str | bytes) -> Path:
    for name, data in files.items():
        path = top / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(data.encode() if isinstance(data, str) else data)
    return top


def points(grades: Iterator[Grade]) -> dict[str, float | None]:
    return {grade.name: grade.points for grade in grades}
