"""The field `display`: the gateway and its OpenAPI description accept the same requests."""

from __future__ import annotations

import pytest

from cluster.gateway.problems import HttpProblem
from cluster.wire.windows import Display
from tests.support.gateway.described_requests import DESCRIBED, SOURCE, parse

HEADLESS = {"properties": {"java.awt.headless": "true"}}
UNIT_TEST = "import org.junit.jupiter.api.Test; class ATest { @Test void adds() {} }"


@pytest.mark.parametrize(
    ("fields", "display"),
    [
        ({}, Display.NONE),
        ({"display": "none", "unit_tests": True}, Display.NONE),
        ({"display": "windows", "stdin": "1"}, Display.WINDOWS),
        ({"display": "auto"}, Display.AUTO),
        ({"display": "auto", "java": HEADLESS}, Display.NONE),
        ({"display": "windows", "source": UNIT_TEST}, Display.NONE),
        ({"display": "console", "tests": [{}]}, Display.CONSOLE),
        ({"display": "console", "trace": True}, Display.CONSOLE),
    ],
)
def test_a_display_becomes_an_option(fields, display):
    program = parse(fields)
    assert program.options.display is display
    assert DESCRIBED.is_valid(SOURCE | fields)


@pytest.mark.parametrize(
    ("fields", "remedy"),
    [
        ({"display": "console", "unit_tests": True}, "leave it out"),
        ({"display": "windows", "tests": [{}]}, "use `console`"),
        ({"display": "auto", "trace": True}, "use `console`"),
        ({"display": "x11"}, "windows"),
        ({"windows": True}, "display"),
    ],
)
def test_a_display_that_does_not_fit_is_refused_with_a_remedy(fields, remedy):
    with pytest.raises(HttpProblem, match=remedy):
        parse(fields)
    assert not DESCRIBED.is_valid(SOURCE | fields)


def test_windows_are_refused_for_a_request_that_asks_to_be_headless():
    with pytest.raises(HttpProblem, match="excludes a display"):
        parse({"display": "windows", "java": HEADLESS})
