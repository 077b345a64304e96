"""The cluster's dashboard."""

from __future__ import annotations

import json

import pytest

from tests.browser.pages import Dashboard, resize

pytestmark = pytest.mark.integration


def test_it_shows_responses_the_backlog_and_logs(dashboard: Dashboard, cluster):
    source = "public class Slow { public String run() throws Exception { Thread.sleep(9000); return null; } }"
    body = json.dumps({"source": source}).encode()
    job = json.loads(cluster.request("POST", "/v1/jobs", body, {"Content-Type": "application/json"}).text)
    dashboard.wait_for("#backlog", "1 job")
    cluster.request("DELETE", f"/v1/jobs/{job['job']}")
    assert cluster.run('public class A { public String run() { return "a"; } }').status == 200
    dashboard.get("#throughput .bars")
    dashboard.choose("#log-node", "node 1")
    dashboard.wait_for("#log", " 1: ")
    dashboard.get("#log-filter").send_keys("no line has this")
    assert dashboard.text("#log") == ""
    dashboard.wait_for("#backlog", "0 jobs")


@pytest.mark.exhaustive
def test_it_is_accessible_and_fits_a_phone(dashboard: Dashboard):
    dashboard.wait_for("#log", "started as gateway")
    assert dashboard.violations() == []
    resize(dashboard.chrome, 375, 667)
    assert not dashboard.overflows()


@pytest.mark.exhaustive
def test_a_killed_leader_turns_red_and_another_leads(dashboard: Dashboard, cluster):
    old, _ = cluster.led()
    dashboard.wait_for("#leader", f"Node {old}")
    assert cluster.command("kill", str(old)).code == 0
    try:
        dashboard.wait_for("#news", f"node {old} failed")
        dashboard.until(lambda: "lead" in dashboard.rows().values(), "another node leads")
        assert dashboard.rows()[old] == "bad"
    finally:
        assert cluster.command("start", str(old)).code == 0
    dashboard.wait_for("#news", f"node {old} is back")
