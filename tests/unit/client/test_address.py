"""Gateway URLs, and the proxy for each."""

import os

import pytest

from cluster.client.address import find_proxy, hint_for, normalize_url
from cluster.errors import EnvironmentFault


@pytest.mark.parametrize(
    ("typed", "url"),
    [
        ("host", "http://host"),
        ("host:8888", "http://host:8888"),
        (" http://host:8888/ ", "http://host:8888"),
        ("https://java.example.org/#editor", "https://java.example.org"),
        ("HTTP://Host:80/cluster-info?format=text", "http://host:80"),
        ("[::1]:8888", "http://[::1]:8888"),
        (":8888", "http://127.0.0.1:8888"),
    ],
)
def test_an_address_may_be_typed_in_many_ways(typed: str, url: str) -> None:
    assert normalize_url(typed) == url


def test_the_hint_names_the_default_address() -> None:
    assert "try http://host:8888" in hint_for("host")
    assert "try http://host:8888" in hint_for("https://host:8888")
    assert hint_for("host:8888") == ""


@pytest.mark.parametrize(
    ("typed", "url"),
    [
        ("host/java/", "http://host/java"),
        ("https://host/api/v1?x#y", "https://host/api/v1"),
        ("host:8888/v1/run", "http://host:8888"),
        ("host/a b", "http://host/a%20b"),
    ],
)
def test_a_path_is_a_prefix_unless_it_is_a_route(typed, url):
    assert normalize_url(typed) == normalize_url(url) == url


def test_which_hosts_use_the_proxy(monkeypatch):
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("HTTP_PROXY", "proxy.test:3128")
    monkeypatch.setenv("NO_PROXY", ".inner.test, 192.0.2.0/24")
    for host in ("localhost", "127.8.0.1:8888", "[::1]", "a.inner.test:8888", "192.0.2.7"):
        assert find_proxy(f"http://{host}") is None
    assert find_proxy("https://gateway.test") is None
    for host in ("gateway.test", "198.51.100.1", "localhost.test"):
        assert find_proxy(f"http://{host}") == ("http://proxy.test:3128", {})
    monkeypatch.setenv("HTTP_PROXY", "socks5://ann:secret@proxy.test")
    with pytest.raises(EnvironmentFault, match=r"^HTTP_PROXY is not http://HOST:PORT") as caught:
        find_proxy("http://gateway.test")
    assert "secret" not in str(caught.value)
