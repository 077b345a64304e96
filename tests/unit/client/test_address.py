"""Gateway URLs."""

import pytest

from cluster.client.address import hint_for, normalize_url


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
