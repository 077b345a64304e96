"""Behind a cache, each visit gets the same pages, scripts and style sheets as the first."""

import re
from contextlib import closing
from http.client import HTTPConnection
from typing import NamedTuple
from urllib.parse import urljoin

import pytest

from tests.support.network import squid

pytestmark = squid.needed

ID = "0" * 32
PAGES = ("/", "/dashboard", f"/exercises/{ID}", f"/courses/{ID}", "/teach")
REVALIDATED = ("/pages/embed.js", "/pages/lti.css")


class Response(NamedTuple):
    status: int
    body: bytes
    tag: str


def fetch(port, path, headers):
    with closing(HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
        connection.request("GET", path, headers={"Accept": "text/html", **headers})
        response = connection.getresponse()
        return Response(response.status, response.read(), response.getheader("ETag", '"none"'))


@pytest.mark.parametrize("headers", [{}, {"Accept-Encoding": "gzip"}], ids=["plain", "gzip"])
def test_repeated_visits_and_a_reload_get_whole_files(shared, tmp_path, headers):
    paths = {*PAGES, *REVALIDATED}
    for page in PAGES:
        html = fetch(shared.http_port, page, {}).body.decode()
        paths.update(urljoin(page, link) for link in re.findall(r'(?:src|href)="([^":]*pages/[^"]+)"', html))
    assert len(paths) > 2 * len(PAGES)
    revalidations = shared.metric(0, "http_responses", status="304")
    with squid.running(tmp_path, shared.http_port) as port:
        for path in sorted(paths):
            expected = fetch(shared.http_port, path, headers)
            assert expected.status == 200, path
            revisit = {"If-None-Match": expected.tag}
            assert fetch(port, path, headers) == expected, path
            for visit in (revisit, revisit, revisit | {"Cache-Control": "max-age=0"}):
                response = fetch(port, path, headers | visit)
                assert response.status == 304 or response == expected, path
            assert fetch(port, path, headers) == expected, path
    assert shared.metric(0, "http_responses", status="304") > revalidations
