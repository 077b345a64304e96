"""Coordinates, and dependencies that are added to those declared."""

import pytest

from cluster.projects.dependencies import DependencyError, parse_coordinate
from tests.support.projects.build_files import coordinates, pom, read_pom


@pytest.mark.parametrize(
    "text", ["a", "a:b", "a::1", "a:b:jar:1", "a:b:1:c:d", "../a:b:1", "a:b:${x}", "a:b:1.+"]
)
def test_an_invalid_coordinate_is_refused(text):
    with pytest.raises(DependencyError, match="write"):
        parse_coordinate(text)


def test_an_added_dependency_replaces_the_declared_version():
    assert coordinates(read_pom(pom()).add(parse_coordinate("a:b:2"), parse_coordinate("a:b:1:c"))) == [
        "a:b:2",
        "a:b:1:c",
    ]
