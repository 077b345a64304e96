"""The system properties that a request may set."""

from __future__ import annotations

import pytest

from tests.support.gateway.run_requests import SOURCE, read, refused


def test_werror_and_properties_become_options() -> None:
    properties = {"user.language": "de", "ONLINE_JUDGE": "", "file.encoding": "utf-8"}
    options = read({"source": SOURCE, "java": {"werror": True, "properties": properties}}).options
    assert (options.werror, options.properties) == (True, (("ONLINE_JUDGE", ""), ("user.language", "de")))


@pytest.mark.parametrize(
    "properties",
    [
        *({name: "x"} for name in ("", "a b", "a=b", "a\n", "-Da", "n" * 201, "file.encoding", "user.dir")),
        *({name: "x"} for name in ("java.security.manager", "jdk.x", "javacluster.x", "line.separator")),
        {"a": "\0"},
        {"a": "x" * 2001},
        {"a": 1},
        {f"p{number}": "" for number in range(65)},
    ],
)
def test_a_property_that_cannot_be_set_is_refused(properties) -> None:
    problem = refused({"source": SOURCE, "java": {"properties": properties}})
    assert problem.status == 422
    assert problem.path.startswith("$.java.properties")
