"""The root resource: wrong methods, wrong paths and internal errors."""

from __future__ import annotations

import pytest

from tests.conftest import LoggedFailures
from tests.support.gateway.fake_gateway import JAVA, Gateway, header


@pytest.mark.parametrize("method", ["GET", "HEAD", "PUT", "DELETE", "OPTIONS", "PATCH"])
def test_another_method_is_405_with_allow(gateway: Gateway, method: str) -> None:
    """A 405 response has the `Cached-Response` header, too."""
    response, _ = gateway.fetch(method, "/compileandrun")
    assert response.code == 405
    assert header(response, "Allow") == "POST"
    assert header(response, "Cached-Response") == "false"


@pytest.mark.parametrize("path", ["/compileandrunXYZ", "/compileandrun/", "/compileandrun/x"])
def test_a_path_with_that_prefix_is_another_path(gateway: Gateway, path: str) -> None:
    response, body = gateway.fetch("POST", path, data=b"class A {}", headers=JAVA)
    assert response.code == 404
    assert header(response, "Cached-Response") == "false"
    assert b'"status":404' in body
    assert not gateway.events
    assert gateway.observer.responses == [("other", 404)]


@pytest.mark.exhaustive
def test_an_error_of_ours_is_500_without_its_trace(gateway: Gateway, logged_failures: LoggedFailures) -> None:
    """The traceback goes to the log, not to the client."""

    class SecretError(Exception):
        pass

    def fail(_event: object) -> None:
        raise SecretError("inside")

    gateway.requests._feed = fail
    response, body = gateway.result(gateway.run())
    assert response.code == 500
    assert b"inside" not in body.replace(b"internal error", b"")
    assert header(response, "Cached-Response") == "false"
    assert gateway.requests.pending == 0
    assert logged_failures.take(SecretError)
