"""The positional arguments of each release's public classes and functions keep their meaning."""

import pkgutil
import warnings

import pytest

from cluster.api.schemas import JavaAsked, LimitsAsked, UnitTestsAsked
from tests.releases.public_names import list_signatures, read_recorded_signatures
from tests.support.releases import RELEASES, ROOT

VALUES = {
    "unit_tests": UnitTestsAsked(),
    "share_jvm": False,
    "limits": LimitsAsked(),
    "java": JavaAsked(),
    "trace": True,
    "progress": True,
    "dry_run": True,
    "inherit": ("deadline",),
}
"""Arguments of the fields whose types tell the orders apart. Any other field gets its name."""


@pytest.fixture(scope="module")
def today():
    signatures = list_signatures(ROOT)
    return signatures["own"] | signatures["imported"]


def list_misassigned(struct, parameters):
    """Call the class with each number of arguments; yield the parameters that silently get another value."""
    for count in range(len(parameters) + 1):
        arguments = {name: VALUES.get(name, name) for name in parameters[:count]}
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            is_right = struct(*arguments.values()) == struct(**arguments)
        if not is_right and not caught:
            yield parameters[count - 1]


@pytest.mark.exhaustive
@pytest.mark.parametrize("version", RELEASES)
def test_the_positional_parameters_of_a_release_keep_their_meaning(version, today):
    released = read_recorded_signatures(version)
    assert "cluster.client.Client.run" in released
    changed = {}
    for name, parameters in released.items():
        if name not in today:
            changed[name] = "has gone"
        elif today[name][: len(parameters)] != parameters:
            value = pkgutil.resolve_name(name)
            if not hasattr(value, "_inserted_fields") or list(list_misassigned(value, parameters)):
                changed[name] = f"{parameters} became {today[name]}"
    assert changed == {}, "a new parameter goes last, or is keyword-only"
