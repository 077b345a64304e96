"""The cluster's dashboard."""

from __future__ import annotations

import json

from tests.browser.pages import Dashboard, Playground, resize


def test_it_shows_responses_long_jobs_the_backlog_and_logs(dashboard: Dashboard, cluster):
    source = "public class Slow { public String run() throws Exception { Thread.sleep(9000); return null; } }"
    body = json.dumps({"source": source}).encode()
    job = json.loads(cluster.request("POST", "/v1/jobs", body, {"Content-Type": "application/json"}).text)
    dashboard.wait_for("#backlog", "1 job")
    dashboard.wait_for("#slots", "1 long job")
    dashboard.wait_for("#wait", "0 long jobs waiting")
    cluster.request("DELETE", f"/v1/jobs/{job['job']}")
    assert cluster.run('public class A { public String run() { return "a"; } }').status == 200
    dashboard.get("#throughput .bars")
    dashboard.choose("#log-node", "node 1")
    dashboard.wait_for("#log", " 1: ")
    dashboard.get("#log-filter").send_keys("no line has this")
    assert dashboard.text("#log") == ""
    dashboard.wait_for("#backlog", "0 jobs")


def test_a_program_that_waits_for_input_is_counted(page: Playground, url):
    page.example("Guessing game")
    page.click("Run")
    page.wait_for("#verdict", "Waiting for input")
    playground = page.chrome.current_window_handle
    page.chrome.switch_to.new_window("tab")
    try:
        dashboard = Dashboard.visit(page.chrome, url)
        dashboard.wait_for("#slots", "1 waiting for input\n0 of")
        assert dashboard.text("#slots b") == "1"
        assert "1 waiting for input" in dashboard.text("#nodes")
    finally:
        page.chrome.close()
        page.chrome.switch_to.window(playground)


def test_a_healthy_cluster_has_red_only_in_its_legends(dashboard: Dashboard, cluster):
    cluster.run("public class Broken { int x = }")
    dashboard.get("#throughput .program")
    assert dashboard.texts("#response-legend li") == ["ok", "error in the program", "cluster failure"]
    assert {"leader", "failed"} < set(dashboard.texts("#node-legend li"))
    assert (dashboard.text("#state h2"), dashboard.text("#name")) == ("Status", "cluster name: local")
    red = dashboard.script("""const isRed = (colour) => {
            const [red, green, blue] = colour.match(/[0-9.]+/g) ?? [];
            return red - green > 70 && red - blue > 70;
        };
        return [...root.querySelectorAll('#tiles *, #ring *, #nodes *, #load svg *')].filter((one) => {
            const {color, fill, stroke, backgroundColor, borderLeftColor} = getComputedStyle(one);
            return [color, fill, stroke, backgroundColor, borderLeftColor].some(isRed);
        }).map((one) => one.outerHTML)""")
    assert red == []


def test_the_dashboard_shows_the_latency_of_each_node(dashboard: Dashboard):
    dashboard.wait_for("#node-latency", " ms")
    assert len(dashboard.texts("#node-latency tr")) == len(dashboard.rows())


def test_it_is_accessible_and_fits_a_phone(dashboard: Dashboard):
    dashboard.wait_for("#log", "started as gateway")
    assert dashboard.violations() == []
    resize(dashboard.chrome, 375, 667)
    assert not dashboard.overflows()


def test_it_shows_no_old_figures_without_a_response_and_no_epoch_without_a_leader(dashboard: Dashboard):
    dashboard.script("window.real = fetch; window.fetch = async () => new Response('', {status: 502})")
    dashboard.wait_for("#state", "No response")
    assert not [one for one in ("#leader", "#slots", "#ring", "#load") if dashboard.get(one).is_displayed()]
    dashboard.script("""window.fetch = async (address, options) => {
        const response = await real(address, options);
        if (!String(address).endsWith('v1/cluster')) return response;
        return Response.json({...await response.json(), leader: null, epoch: 0});
    }""")
    dashboard.wait_for("#leader", "None")
    assert dashboard.get("#leader span").text == "a majority of the voters must elect one"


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
