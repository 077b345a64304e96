"""Drop-in interfaces use a JDK that is as new as their original's, or name the difference."""

import pytest

from cluster.gateway.compat.older_jdk import choose_release, mention_older_jdk, name_newer_feature
from cluster.wire.jobs import Compilation, JobResult, Verdict


@pytest.mark.parametrize(
    ("default", "releases", "chosen"),
    [
        ("17.0.15", [17, 21, 25], 21),
        ("17.0.15", [17, 25], 25),
        ("17.0.15", [17], 0),
        ("25.0.1", [21, 25], 0),
        ("", [], 0),
    ],
)
def test_the_default_jdk_is_left_only_if_it_is_too_old(default, releases, chosen):
    assert choose_release(21, default, releases) == chosen


@pytest.mark.parametrize(
    ("verdict", "java", "is_mentioned"),
    [
        (Verdict.COMPILE_ERROR, "17.0.15", True),
        (Verdict.COMPILE_ERROR, "21", False),
        (Verdict.OK, "17", False),
    ],
)
def test_only_a_compile_error_on_an_older_jdk_mentions_it(verdict, java, is_mentioned):
    assert bool(mention_older_jdk(JobResult(verdict, "", Compilation(java=java)))) is is_mentioned


def test_a_newer_feature_is_named_with_its_release():
    text = "A.java:1: error: cannot find symbol\nx.getLast();\n ^\n"
    text += "  symbol:   method getLast()\n  location: interface List\n"
    assert "21" in name_newer_feature(Compilation(text=text, java="17.0.15"))
    assert name_newer_feature(Compilation(text="A.java:1: error: ';' expected\n", java="17.0.15")) == ""
