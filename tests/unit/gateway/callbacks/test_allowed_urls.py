"""The hosts and addresses to which callbacks may go."""

from __future__ import annotations

import socket

import pytest

from cluster.config.gateway import ANYBODY
from cluster.gateway.callbacks.allowed_urls import Policy, UrlRefusal
from tests.support.gateway.callbacks import ALLOWED


@pytest.mark.parametrize(
    "url",
    [
        "http://grader.example.org/x",
        "https://GRADER.example.org:8443/x?y=1",
        "https://grader.example.org./",
        "http://moodle.school.example/",
        "http://192.0.2.7/",
        "http://10.1.255.1:8080/",
        "http://[::ffff:10.1.2.3]/",
    ],
)
def test_a_host_on_the_list_may_be_called(url: str) -> None:
    assert Policy(ALLOWED).refusal(url) is None


@pytest.mark.parametrize(
    ("url", "words"),
    [
        ("http://example.org/", "is not a host"),
        ("http://school.example/", "is not a host"),
        ("http://evilschool.example/", "is not a host"),
        ("http://grader.example.org.evil.example/", "is not a host"),
        ("http://127.0.0.1/", "is not a host"),
        ("http://10.2.0.1/", "is not a host"),
        ("http://[::1]/", "is not a host"),
        ("http://2130706433/", "is not a host"),
        ("http://grader.example.org@evil.example/", "must not hold"),
        ("http://user:pw@grader.example.org/", "must not hold"),
        ("ftp://grader.example.org/", "is not a valid URL"),
        ("file:///etc/passwd", "is not a valid URL"),
        ("grader.example.org", "is not a valid URL"),
        ("http://grader.example.org:99999/", "is not a valid URL"),
        ("http://grader.example.org\\@evil.example/", "is not a valid URL"),
        ("http://grader.example.org/\r\nX: y", "is not a valid URL"),
        ("http://grader.example.org/" + "x" * 2000, "is not a valid URL"),
        ("http://[", "is not a valid URL"),
    ],
)
def test_everybody_else_is_refused(url: str, words: str) -> None:
    assert Policy(ALLOWED).refusal(url).startswith(words)


def test_everybody_public_may_be_allowed() -> None:
    policy = Policy((ANYBODY,))
    assert policy.refusal("http://grader.example.org/") is None
    with socket.create_server(("127.0.0.1", 0)) as inside:
        host, port = inside.getsockname()
        assert policy.refusal(f"http://{host}:{port}/") is UrlRefusal.NOT_LISTED
        assert not policy.admits(host), "nor may a name lead there"


def test_with_an_empty_list_nobody_is_called() -> None:
    assert Policy(()).refusal("http://grader.example.org/") is UrlRefusal.DISABLED


@pytest.mark.parametrize(
    ("address", "admitted"),
    [
        ("93.184.215.14", True),
        ("2606:2800:21f:cb07:6820:80da:af6b:8b2c", True),
        ("192.0.2.7", True),
        ("10.1.2.3", True),
        ("10.2.2.3", False),
        ("127.0.0.1", False),
        ("::ffff:127.0.0.1", False),
        ("::1", False),
        ("203.0.113.9", False),
        ("64:ff9b::7f00:1", False),
        ("64:ff9b::5db8:d70e", True),
        ("2002:7f00:1::1", False),
        ("fe80::1%eth0", False),
        ("fd00::1", False),
        ("0.0.0.0", False),
        ("224.0.0.1", False),
        ("100.64.0.1", False),
        ("name", False),
    ],
)
def test_a_name_that_leads_inside_is_not_followed(address: str, admitted: bool) -> None:
    """The owner of a listed name chooses its address, so only public and listed addresses are allowed."""
    assert Policy(ALLOWED).admits(address) is admitted
