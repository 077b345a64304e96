"""The display that the command line and MCP choose by themselves."""

import pytest

from cluster.api.display_choice import choose_display
from cluster.api.schemas import DataAsked, JavaAsked, RunRequest

SWING = "import javax.swing.*; class A {}"


@pytest.mark.parametrize(
    ("sources", "fields", "expected"),
    [
        (["import java.util.*; import static org.junit.Assert.*; class A {}"], {}, "none"),
        (["import shop.*; import shop.Cart; class A {}", "package shop; class Cart {}"], {}, "none"),
        (["import module java.base; class A {}"], {}, "none"),
        (["class A {}", SWING], {}, "auto"),
        (["import module java.desktop; class A {}"], {}, "auto"),
        (["package edu.school; import edu.princeton.cs.algs4.*; class A {}"], {}, "auto"),
        (["class A {}"], {"jars": {"stdlib.jar": DataAsked(base64="")}}, "auto"),
        (["class A {}"], {"libraries": ("stdlib",)}, "auto"),
        ([SWING], {"trace": True}, "console"),
        (["import javax.sound.sampled.*;"], {}, "auto"),
        ([f"import java.awt.HeadlessException; {SWING}"], {"trace": True}, "none"),
        ([SWING], {"unit_tests": True}, "none"),
        ([SWING], {"java": JavaAsked(properties={"java.awt.headless": "true"})}, "none"),
    ],
)
def test_only_a_program_that_may_open_windows_gets_a_display(sources, fields, expected):
    assert choose_display(RunRequest(**fields), sources) == expected
