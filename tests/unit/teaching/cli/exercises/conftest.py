"""A teacher whose commands run in a temporary folder."""

import pytest

from tests.support.teaching.teacher_commands import Teacher


@pytest.fixture
def teacher(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return Teacher(monkeypatch)
