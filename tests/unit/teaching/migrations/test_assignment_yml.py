"""An assignment.yml with the removed key `strict` keeps its meaning."""

import json

import pytest

from cluster.errors import ConfigError
from cluster.teaching.authoring.publication import turn_off_protection
from cluster.teaching.plugin.schema import render_schema
from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.model.settings import read_settings


@pytest.mark.parametrize(
    ("text", "stays_protected"),
    [
        ("strict: true", True),
        ("strict: yes", True),
        ("strict: true\nprotected: [reflection]", True),
        ("strict: false", False),
        ("strict: false\nunprotected: true", False),
    ],
)
def test_strict_gets_a_warning_and_still_overrides_the_option_unprotected(text, stays_protected):
    warnings = []
    settings = read_settings(text.encode(), warnings=warnings)
    assert [each.split(": ")[1] for each in warnings] == ["strict"]
    assert turn_off_protection(Assignment("", settings, "", ())).settings.unprotected != stays_protected


@pytest.mark.parametrize(
    "text",
    ["strict: true\nunprotected: true", "strict: true\nprotected: false", "strict: very", "strict: []"],
)
def test_strict_is_refused_where_it_was_refused_before(text):
    with pytest.raises(ConfigError, match=r"strict: .*\(line 1\)"):
        read_settings(text.encode())


def test_strict_is_not_offered():
    assert "strict" not in json.loads(render_schema())["properties"]
    with pytest.raises(ConfigError) as caught:
        read_settings(b"strikt: true")
    assert "strict" not in str(caught.value)
