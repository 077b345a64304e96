"""The requests of Judge0 IDE, a page of another site that compiles and runs what its visitor writes."""

from __future__ import annotations

from selenium.webdriver import Chrome

from tests.integration.live import Live
from tests.support.drop_in.judge0_ide import run


def test_the_page_runs_a_program(chrome: Chrome, cluster: Live, sites: tuple[str, str]) -> None:
    chrome.get(sites[0])
    shown = run(chrome, f"http://127.0.0.1:{cluster.http_port}", {})
    assert shown["name"].startswith("Java (JDK ")
    del shown["name"]
    assert shown == {"file": "Main.java", "status": "Accepted", "output": "hello, Zoë\n0"}
