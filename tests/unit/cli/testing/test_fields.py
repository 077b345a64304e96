"""The limits and Java options of `javacluster test`."""

import pytest

from cluster.api.schemas import LimitsInfo, RequestLimits, Runtimes
from cluster.cli.testing.project_run import choose_java, choose_limits
from cluster.limits import MIB
from cluster.projects.plan import JavaPlan
from cluster.projects.settings import BuildSettings

DEFAULT = LimitsInfo(10, 5, 256 * MIB, 1, 1, 1, 10)
MAXIMUM = LimitsInfo(120, 120, 1024 * MIB, 1, 1, 1, 60)


@pytest.mark.parametrize(
    ("maximum", "build", "given", "limits"),
    [
        (MAXIMUM, {}, {}, (60, 30, 60, 512 * MIB)),
        (DEFAULT, {}, {}, (10, 5, 10, 256 * MIB)),
        (MAXIMUM, {"timeout_s": 300, "memory_bytes": 4096 * MIB}, {}, (120, 120, 60, 1024 * MIB)),
        (MAXIMUM, {}, {"cpu_s": 50}, (100, 50, 60, 512 * MIB)),
        (MAXIMUM, {}, {"wall_s": 999}, (999, 30, 60, 512 * MIB)),
    ],
)
def test_only_limits_of_the_command_line_may_exceed_the_maximum(maximum, build, given, limits):
    runtimes = Runtimes((), DEFAULT, RequestLimits(1, 1), maximum)
    expected = dict(zip(("wall_s", "cpu_s", "compile_s", "memory_bytes"), limits, strict=True))
    assert choose_limits(BuildSettings(**build), build.get("timeout_s", 0), runtimes, given) == {
        **expected,
        "output_bytes": 1,
    }


def test_command_line_overrides_the_options_of_the_build():
    assert choose_java(JavaPlan((17,)), BuildSettings(), (), {}) == {}
    build = BuildSettings({"a": "1", "b": "1"}, parameters=True, assertions=False)
    assert choose_java(
        JavaPlan((17, 25), 25, 21), build, (), {"version": "25", "properties": {"b": "2"}}
    ) == {
        "version": "25",
        "parameters": True,
        "assertions": False,
        "properties": {"a": "1", "b": "2"},
    }
