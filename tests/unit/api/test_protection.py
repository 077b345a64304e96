"""The names by which protected tests allow APIs."""

import pytest

from cluster.api.protection import is_covered


@pytest.mark.parametrize(
    ("api", "name", "covered"),
    [
        ("java.lang.System.setProperty", "java.lang.System.setProperty", True),
        ("java.lang.System.setProperties", "java.lang.System.setProperty", False),
        ("course.Graph$Edge", "course.Graph", True),
        ("course.Graph$Edge", "course.Graph.Edge", True),
        ("course.io.In", "course.*", True),
        ("courses.In", "course", False),
        ("java.lang.reflect.Field.get", "reflection", True),
        ("java.lang.ClassLoader.loadClass", "reflection", False),
    ],
)
def test_name_covers_only_whole_parts_of_an_api(api, name, covered):
    assert is_covered(api, [name]) is covered
