"""A change of assignment.yml rewrites only the values that differ."""

import random

import pytest

from cluster.api.doubts import Answer
from cluster.errors import ConfigError
from cluster.teaching.api.authoring import SettingsChange
from cluster.teaching.authoring.settings_text import change_settings
from cluster.teaching.scoring.templates import KINDS, read_template

TEXT = """\
---
# The kiln
title: Kiln   # shown to students
calls:
  # ordinary
  - Kiln.heat(20)    # first
  - Kiln.heat(-300)  # throws

hidden: [call 2]  # secret
limits:
  cpu_s: 2  # enough
# the end
"""


def change(text, **changes):
    return change_settings(SettingsChange(text, changes))


@pytest.mark.parametrize(
    ("changes", "old", "new"),
    [
        ({"title": "Oven: hot"}, "title: Kiln ", "title: 'Oven: hot' "),
        ({"title": "1.10"}, "title: Kiln ", "title: '1.10' "),
        ({"title": None}, "title: Kiln   # shown to students\n", ""),
        ({"calls": ["Kiln.heat(20)", "A.f(1, 2)"]}, "Kiln.heat(-300)", "A.f(1, 2)"),
        ({"calls": ["Kiln.heat(-300)"]}, "  - Kiln.heat(20)    # first\n", ""),
        ({"calls": ["Kiln.heat(20)", "a;\nb", "Kiln.heat(-300)"]}, "# first\n", '# first\n  - "a;\\nb"\n'),
        ({"hidden": ["1", "call 2"]}, "[call 2]", "['1', call 2]"),
        ({"limits": {"cpu_s": 3, "wall_s": 9}}, "2  # enough\n", "3  # enough\n  wall_s: 9\n"),
        ({"limits": {}}, "limits:\n  cpu_s: 2  # enough\n", "limits: {}\n"),
        ({"prompts": ["Größe:"]}, "# the end", "prompts:\n  - 'Größe:'\n# the end"),
        ({"title": "Kiln", "stop": None}, "", ""),
    ],
)
@pytest.mark.parametrize(("start", "newline"), [("", "\n"), ("\ufeff", "\r\n")], ids=["Unix", "Windows"])
def test_change_leaves_all_other_text(changes, old, new, start, newline):
    changed = change(start + TEXT.replace("\n", newline), **changes)
    assert changed.text == start + TEXT.replace(old, new).replace("\n", newline)
    assert changed.errors == ()


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("", "title: A\n"),
        ("# note", "# note\ntitle: A\n"),
        ("---\n", "---\ntitle: A\n"),
        ("title:\nstop: true", "title: A\nstop: true\n"),
        ("title: >\n  Old\n\n# note\n", "title: A\n\n# note\n"),
        ("{stop: true}\n", "{stop: true, title: A}\n"),
    ],
)
def test_key_is_set_in_any_layout(text, expected):
    assert change(text, title="A").text == expected


def test_values_keep_their_spelling():
    values = change("title: 1.10\nhidden: [2, 02, 2001-01-01, .nan]\nstop: true\nout_of: 2.5").values
    assert values == {"title": "1.10", "hidden": [2, "02", "2001-01-01", ".nan"], "stop": True, "out_of": 2.5}


def test_invalid_setting_is_written_and_reported():
    changed = change("", titel="A")
    assert changed.text == "titel: A\n"
    assert "titel" in changed.errors[0]


@pytest.mark.parametrize("text", ["title: &a B\nmain_class: *a\n", "- title\n", "title: [\n"])
def test_text_that_cannot_be_changed_in_place_is_refused(text):
    with pytest.raises(ConfigError, match=r"assignment\.yml"):
        change(text, title="A")


def draw_value(draw, depth=0):
    kind = draw.randrange(4 if depth < 2 else 2)
    if kind == 2:
        return [draw_value(draw, depth + 1) for _ in range(draw.randrange(4))]
    if kind == 3:
        return {
            key: draw_value(draw, depth + 1) for key in draw.sample(["a", "cpu_s", "*"], draw.randrange(3))
        }
    return draw.choice([1, 0.5, 1e-6, True, "", "- a", "yes", "a # b", 'f("x", y)', "a\nb\n", "é\t", "null"])


@pytest.mark.exhaustive
@pytest.mark.parametrize("kind", KINDS)
def test_any_sequence_of_changes_gives_its_values_and_keeps_the_comment_lines(kind):
    draw = random.Random(kind)
    text = read_template(kind)["assignment.yml"].decode()
    comments = [line for line in text.splitlines() if line.startswith("#")]
    for _ in range(100):
        key = draw.choice(["title", "calls", "hidden", "limits", "tests"])
        value = draw_value(draw) if draw.random() < 0.9 else None
        changed = change(text, **{key: value})
        assert changed.values.get(key) == value
        text = changed.text
    assert [line for line in text.splitlines() if line.startswith("#")] == comments


def test_answers_are_merged_with_the_text_and_with_each_other():
    answers = (Answer("", {"points": {"a": 0}, "leave_out": ["y"]}), Answer("", {"points": {"b": 3}}))
    text = "points: {a: 1, b: 1, c: 2}\nleave_out: [x]  # old\n"
    changed = change_settings(SettingsChange(text, answers=answers))
    assert changed.values == {"points": {"a": 0, "b": 3, "c": 2}, "leave_out": ["x", "y"]}
    assert "# old" in changed.text


@pytest.mark.parametrize(("text", "key"), [("", "__class__"), ("java: [", "title"), ("titel: a", "title")])
def test_answer_that_cannot_be_written_is_refused(text, key):
    with pytest.raises(ConfigError):
        change_settings(SettingsChange(text, answers=(Answer("", {key: "a"}),)))


def test_new_key_of_points_keeps_its_place_since_the_first_match_counts():
    text = "points:\n  a: 1\n  '*': 2\n"
    changed = change(text, points={"first": 5, "a": 1, "b": 3, "*": 2, "last": 4}).text
    assert changed == "points:\n  first: 5\n  a: 1\n  b: 3\n  '*': 2\n  last: 4\n"
