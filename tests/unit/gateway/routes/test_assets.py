"""The web pages and their scripts."""

from __future__ import annotations

import gzip
import hashlib
import re
from pathlib import Path

import pytest

from twisted.internet.defer import Deferred
from twisted.logger import capturedLogs, formatEvent
from twisted.web.test.requesthelper import DummyRequest

from cluster.gateway.routes import assets
from cluster.gateway.routes.assets import Page
from frontend import bundle
from tests.support.deferreds import success_result_of
from tests.support.gateway.fake_gateway import Gateway, header


def test_the_front_page_points_to_the_endpoints(gateway: Gateway) -> None:
    response, body = gateway.fetch("GET", "/", headers={"Accept": "*/*"})
    assert response.code == 200
    assert b"/compileandrun" in body
    assert body.count(b"\n") == 1


LINKED = ["/teach", f"/exercises/{'0' * 32}", f"/courses/{'0' * 32}"]
"""The pages that read a credential from their address."""


@pytest.mark.exhaustive
@pytest.mark.parametrize("start", ["/", "/dashboard", *LINKED])
def test_a_browser_gets_the_page_and_nothing_from_elsewhere(gateway: Gateway, start: str) -> None:
    """Every file that the page names is served by this node, and its policy allows no other source."""
    response, body = gateway.fetch("GET", start, headers={"Accept": "text/html,*/*;q=0.8"})
    assert header(response, "Content-Type") == "text/html; charset=utf-8"
    assert header(response, "Vary") == ("Accept" if start == "/" else None)
    policy = header(response, "Content-Security-Policy") or ""
    ancestors = r"\*" if start in LINKED else "'none'"
    assert re.fullmatch(f"default-src 'none';.* frame-ancestors {ancestors}", policy)
    assert header(response, "Referrer-Policy") == "no-referrer"
    assert "unsafe" not in policy
    page = body.decode()
    assert not re.search(r"""(?:src|href)=["']?(?:https?:|/)""", page), "relative, for path prefixes"
    assert not re.search(r"<script(?![^>]* src=)|\son\w+=|\sstyle=", page)
    named = re.findall(r'(?:src|href)="(?:\.\./)?pages/([^"]*)"', page)
    assert named
    for name in named:
        assert gateway.fetch("GET", f"/pages/{name}")[0].code == 200, name


def find_sources(pattern: str) -> list[Path]:
    sources = (file for file in bundle.list_sources() if file.suffix != ".html")
    return [file for file in sources if re.search(pattern, file.read_text())]


def test_the_sources_name_no_other_site_and_write_no_markup() -> None:
    assert not find_sources(r"""["'(](?:https?:)?//(?!www\.w3\.org/2000/svg)""")
    assert not find_sources("innerHTML|outerHTML|insertAdjacentHTML")


def test_the_sources_avoid_what_the_oldest_browsers_lack_and_the_bundler_does_not_translate() -> None:
    assert not find_sources(r"\.aria[A-Z]|\.role = |URL\.(canParse|parse)|:popover-open")
    assert not find_sources(r"light-dark\((?!#\w+, #\w+\)|red, red)")
    assert {file.suffix for file in find_sources(r":has\(")} == {".css"}


def test_a_file_may_be_cached_only_under_its_own_digest(gateway: Gateway) -> None:
    body = gateway.fetch("GET", "/pages/dashboard.js")[1]
    own = hashlib.sha256(body).hexdigest()[:32]
    for digest, expected in ((own, "max-age=31536000, immutable"), ("0" * 32, "no-cache")):
        response, served = gateway.fetch("GET", f"/pages/dashboard.js?v={digest}")
        assert (header(response, "Cache-Control"), served) == (expected, body)


def test_scripts_are_compressed_revalidated_and_open_to_every_site(gateway: Gateway) -> None:
    response, plain = gateway.fetch("GET", "/pages/embed.js")
    assert header(response, "Access-Control-Allow-Origin") == "*"
    assert header(response, "Cache-Control") == "no-cache"
    assert b"java-playground" in plain
    tag = header(response, "ETag") or ""
    response, body = gateway.fetch("GET", "/pages/embed.js", headers={"If-None-Match": tag})
    assert (response.code, body, header(response, "Content-Length")) == (304, b"", None)
    assert gateway.fetch("GET", "/pages/page.js", headers={"If-None-Match": tag})[0].code == 200
    request = DummyRequest([])  # the client would hide the compression
    request.requestHeaders.addRawHeader("Accept-Encoding", "br, gzip")
    reply = success_result_of(Deferred.fromCoroutine(Page().asset(request, "embed.js")))
    assert (reply.headers["Content-Encoding"], gzip.decompress(reply.body)) == ("gzip", plain)


@pytest.mark.parametrize(
    ("method", "path", "status"),
    [
        ("HEAD", "/livez", 200),
        ("HEAD", "/logs/summary?follow=1", 200),
        ("HEAD", "/cluster-info", 200),
        ("POST", "/livez", 405),
        ("PUT", "/cluster-info", 405),
        ("OPTIONS", "/cluster-info", 204),
        ("GET", "/nothing", 404),
        ("GET", "/livez/", 404),
        ("GET", "//livez", 404),
        ("GET", "/%ff", 400),
        ("GET", "/%6civez", 200),
        ("GET", "/%63ompileandrun", 405),
        ("GET", "/%00", 404),
    ],
)
def test_methods_and_addresses(gateway: Gateway, method: str, path: str, status: int) -> None:
    response, body = gateway.fetch(method, path)
    assert response.code == status
    assert body == b"" or method != "HEAD"
    if status in {204, 405} and "ompile" not in path:
        assert header(response, "Allow") == "GET, HEAD"
    assert (header(response, "Cached-Response") is not None) == ("ompile" in path)
    if status in {400, 404}:
        assert header(response, "Content-Type") == "application/problem+json"


@pytest.mark.parametrize(("files", "warnings"), [({}, 1), ({"licences.txt": b""}, 0)])
def test_a_gateway_without_the_editor_logs_a_warning(monkeypatch, files, warnings):
    monkeypatch.setattr(assets, "read_pages", lambda _package: files)
    with capturedLogs() as events:
        Page()
    assert sum("plain text area" in formatEvent(event) for event in events) == warnings
