"""Judge0's `GET /submissions`."""

from __future__ import annotations

import json
from typing import Any

from tests.support.drop_in.judge0 import JSON, body, guarded, post
from tests.support.gateway.fake_gateway import Gateway


def test_a_tenant_lists_its_own_submissions() -> None:
    gateway = guarded()
    sent: dict[str, list[str]] = {"other": [], "course": []}
    for name, secret in (("course", "secret"), *[("other", "another")] * 3):
        answer = gateway.result(post(gateway, body(), headers=JSON | {"X-Auth-Token": secret}))[1]
        sent[name].insert(0, json.loads(answer)["token"])
        gateway.clock.advance(1)

    def page(query: str = "", secret: str = "another") -> Any:
        headers = {"X-Auth-Token": secret}
        return json.loads(gateway.fetch("GET", f"/submissions{query}", headers=headers)[1])

    assert [one["token"] for one in page()["submissions"]] == sent["other"]
    assert page("", "secret")["meta"]["total_count"] == 1
    second = page("?page=2&per_page=2&fields=token")
    assert second == {
        "submissions": [{"token": sent["other"][2]}],
        "meta": {"current_page": 2, "next_page": None, "prev_page": 1, "total_pages": 2, "total_count": 3},
    }
    assert page("?page=0") == {"error": "invalid page: 0"}
    assert page("?per_page=101") == {"error": "invalid per_page: 101"}


def test_nobody_lists_submissions_without_a_token(gateway: Gateway) -> None:
    """A Judge0 without tokens refuses that, too."""
    assert gateway.fetch("GET", "/submissions")[0].code == 403
