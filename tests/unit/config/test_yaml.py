"""Files that are not valid YAML."""

from __future__ import annotations

from pathlib import Path

import pytest

from cluster.config import load, parse, tokens
from cluster.config.yaml import read_yaml
from cluster.errors import ConfigError


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("cluster: [", "not YAML: "),
        ("cluster: 2001-99-99", "not YAML: a value is malformed (month must be in 1..12"),
        ('cluster: !!int ""', "not YAML: a value"),
        ("cluster: !!bool maybe", "not YAML: a value"),
        ("cluster: !!timestamp soon", "not YAML: a value"),
        ("cluster: 0x_", "not YAML: a value"),
        ("cluster: " + "9" * 5000, "not YAML: a value"),
        ('"\\uD800": 1', "not YAML: a value"),
        ('cluster: "\\uD800"', "not YAML: a value"),
        ("a: 1\nb: \x01", "not YAML: line 2 has the control character U+0001"),
        ("[" * 3000, "the YAML is nested too deeply"),
        ("- " * 3000, "the YAML is nested too deeply"),
    ],
)
def test_a_file_that_is_no_yaml_is_a_problem_of_one_line_whatever_pyyaml_raises(
    text: str, words: str
) -> None:
    for read in (parse, tokens.parse):
        with pytest.raises(ConfigError) as caught:
            read(text)
        (problem,) = caught.value.problems
        assert problem.startswith(words)
        assert "\n" not in problem


def test_recursive_alias_is_refused(tmp_path: Path) -> None:
    file = tmp_path / "node.yml"
    file.write_text("members: &a [*a, *a]\ncluster: &b {c: *b}\n")
    with pytest.raises(ConfigError, match="the alias in line 1 is part of its own value"):
        load(file)


@pytest.mark.parametrize(
    ("text", "line", "point"),
    [
        ("title:\u00a0Triple\nout_of: 10\n", 1, "00A0"),
        ("limits:\n\u00a0\u00a0cpu_s: 1\n", 2, "00A0"),
        ("hidden:\n  -\u202fa\n", 2, "202F"),
        ("a: 1\n\u200bb: 2\n", 2, "200B"),
        ("a: 1\nb\u00a0: 2\n", 2, "00A0"),
        ("a: 1\n \u00a0b: 2\n", 2, "00A0"),
        ('a: "x"\u00a0\n', 1, "00A0"),
        ("a: |\u00a0\n  x\n", 1, "00A0"),
        ("points:\n  my test:\u00a02\n  b: 1\n", 2, "00A0"),
    ],
)
def test_an_invisible_character_in_the_syntax_is_named_with_its_line(text, line, point):
    with pytest.raises(ConfigError, match=rf"line {line} .*U\+{point}"):
        read_yaml(text)


@pytest.mark.parametrize("form", ["a: {}", "a: '{}'", "a: |-\n  {}", "\ufeffa: {}"])
def test_a_special_space_inside_a_text_is_kept(form):
    assert read_yaml(form.format("Note:\u00a0un\u00a0!")) == {"a": "Note:\u00a0un\u00a0!"}


def test_a_special_space_around_a_value_is_dropped_unless_it_has_quotes():
    text = "a: 10\u00a0\nb: \u00a0 true\nc: [x\u200b]\nd: 'x\u00a0'\n"
    assert read_yaml(text) == {"a": 10, "b": True, "c": ["x"], "d": "x\u00a0"}
