"""A fake gateway, and courses that it grades."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.client import Client
from cluster.teaching.assignments.folder import read_assignment
from tests.support.folders import made
from tests.support.teaching.grading_gateway import GradingGateway, serving
from tests.support.teaching.problem_packages import write


@pytest.fixture
def gateway() -> GradingGateway:
    return GradingGateway()


@pytest.fixture
def url(gateway: GradingGateway) -> Iterator[str]:
    with serving(gateway) as address:
        yield address


@pytest.fixture
def course(tmp_path: Path) -> Path:
    made(
        tmp_path,
        **{
            "sum/1.in": "1\n",
            "sum/1.out": "9\n",
            "sum/2.in": "2\n" * 4000,
            "sum/2.out": "9\n",
            "sum/3.in": "3\n",
            "sum/3.out": "8\n",
            "class/ann/Sum.java": "class Sum { } // prints 9",
            "class/bo/Sum.java": "class Sum { } // prints 8",
        },
    )
    return tmp_path


@pytest.fixture
def grade(url, tmp_path):
    def run(assignment, kept=None, **students):
        made(tmp_path / "task", **assignment)
        made(tmp_path / "class", **{f"{name}/Bank.java": text for name, text in students.items()})
        grades = Client(url).grade(tmp_path / "task", tmp_path / "class", kept=kept)
        return {each.name: (each.points, each.points_max) for each in grades}

    return run


@pytest.fixture
def command(url, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return lambda *arguments: CliRunner().invoke(main, ["grade", "--gateway", url, *arguments])


@pytest.fixture
def read(tmp_path):
    return lambda files, **options: read_assignment(write(tmp_path, files), **options).problem
