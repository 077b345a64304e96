"""Fixtures of the gateway's tests."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from werkzeug.routing import Rule

from tests.support.gateway.fake_gateway import Gateway


@pytest.fixture(scope="package", autouse=True)
def no_url_builders() -> Iterator[None]:
    """Leave out the functions that make a route's URL: nobody calls them.

    Werkzeug compiles two of them for each route, which takes half of the time of these tests.
    """

    def build(*_values: object) -> tuple[str, str]:
        pytest.fail("the gateway makes no URLs of its routes")

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Rule, "_compile_builder", lambda _rule, _append_unknown=True: build)
        yield


@pytest.fixture
def gateway() -> Gateway:
    """A gateway on fakes."""
    return Gateway()
