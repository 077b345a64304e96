"""`submit` tells a student before a submission becomes late, by the gateway's clock."""

from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from cluster.teaching.api.exercises import Attempt, AttemptResult, Rules, StudentGrade, StudentView
from cluster.teaching.cli.exercises import submit as command

DEADLINE = datetime(2099, 1, 15, tzinfo=UTC)
RULES = Rules(deadline=DEADLINE, late_until=DEADLINE + timedelta(days=1), late_penalty=50)
MARKED = {"manual": {"Design": 4.0}, "grade": StudentGrade(5, 6, 1)}


@pytest.fixture
def submit(tmp_path, monkeypatch):
    """Run the command some seconds after the deadline. Each answer takes a minute."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    (tmp_path / "Main.java").write_text("class Main { }")

    def run(seconds, answers, *options, **fields):
        now = DEADLINE + timedelta(seconds=seconds)
        view = replace(StudentView("e", "Leap", 1, 1, RULES, "Ann", "", None, (), now), **fields)
        attempt = Attempt(1, 1, now, "graded", result=AttemptResult(1, 1))
        sent, questions = [], []
        student = SimpleNamespace(
            view=lambda: view,
            run=lambda _program: SimpleNamespace(compilation=None),
            submit=lambda files, **_options: sent.append(files) or attempt,
            wait=lambda each, **_options: each,
        )
        monkeypatch.setattr(command, "StudentClient", lambda *_link, **_options: student)
        monkeypatch.setattr(command, "time", SimpleNamespace(monotonic=lambda: 60 * len(questions)))
        monkeypatch.setattr(command, "_has_terminal", lambda: answers is not None)
        monkeypatch.setattr(
            command.click, "confirm", lambda text, **_options: questions.append(text) or answers.pop(0)
        )
        result = CliRunner().invoke(command.submit, [*options, "link", str(tmp_path / "Main.java")])
        return len(sent), len(questions), "late work" in result.output

    return run


def test_late_work_that_loses_points_needs_a_yes(submit):
    assert submit(-1, []) == (1, 0, False)
    assert submit(1, [False]) == (0, 1, True)
    assert submit(1, [True]) == (1, 1, True)


def test_it_only_warns_if_nobody_can_answer_or_nothing_is_lost(submit):
    assert submit(1, None) == submit(1, [], "--yes") == (1, 0, True)
    assert submit(1, [], rules=replace(RULES, late_penalty=0)) == (1, 0, True)
    assert submit(1, [], "--dry-run") == (0, 0, True)


def test_it_asks_again_if_the_deadline_passes_during_another_question(submit):
    assert submit(-90, [True], **MARKED) == (1, 1, False)
    assert submit(-30, [True, False], **MARKED) == (0, 2, True)
