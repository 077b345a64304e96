"""A live cluster and a headless Chromium that looks at its page."""

from __future__ import annotations

import json
import os
import shutil
import threading
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import unquote

import pytest
from selenium.webdriver import Chrome, ChromeOptions, ChromeService

from frontend import bundle
from tests.browser.pages import PATIENCE_S, Dashboard, Playground, list_errors, resize
from tests.integration.live import Live, eventually, live_cluster
from tests.support.network.lti_platform import LearningPlatform

REBOUND = "rebound.example"
"""A name that its owner has given this machine's address."""

HOST_NAME = "java.test"
"""The gateway's name for Firefox and WebKit. Unlike a loopback address, it is no secure context."""

TOOL = "https://tool.test"
"""The gateway's address, as the learning platform knows it."""

FLAGS = (
    "--headless=new",
    "--disable-gpu",
    "--force-prefers-reduced-motion",  # without a GPU, the page's animation takes a fifth of a processor
    "--disable-dev-shm-usage",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--no-first-run",
    f"--host-resolver-rules=MAP {REBOUND} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    *(["--no-sandbox"] if os.geteuid() == 0 else []),  # Chromium does not start as root without it
)
"""Chromium's options; they let it connect only to the gateway under test."""


class _OtherSite(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        """Respond with a page whose body is the query."""
        self.send_response(200)
        self.send_header("Content-Type", "text/html; charset=utf-8")
        self.end_headers()
        body = unquote(self.path.partition("?")[2])
        self.wfile.write(f"<!doctype html><html lang=en><title>another site</title>{body}".encode())

    def log_message(self, *_arguments: object) -> None:
        """Say nothing."""


@pytest.fixture(scope="session")
def sites() -> Iterator[tuple[str, str]]:
    """The origins of two other sites; pages of the first one may call the gateway."""
    servers = [ThreadingHTTPServer(("127.0.0.1", 0), _OtherSite) for _ in range(2)]
    for server in servers:
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01}).start()
    first, second = (f"http://127.0.0.1:{server.server_port}" for server in servers)
    yield first, second
    for server in servers:
        server.shutdown()
        server.server_close()


@pytest.fixture(scope="session")
def platform() -> Iterator[LearningPlatform]:
    with LearningPlatform().start() as started:
        yield started


@pytest.fixture(scope="session")
def cluster(
    sites: tuple[str, str], platform: LearningPlatform, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Live]:
    """One gateway, three peers."""
    bundle.build()
    settings = {
        "gateway__cors_origins": f"['{sites[0]}', 'http://{HOST_NAME}']",
        "gateway__compat__interfaces": "[jobe, judge0]",
    }
    settings["gateway__lti"] = json.dumps(platform.configure(TOOL))
    with live_cluster(tmp_path_factory.mktemp("browser") / "c", **settings) as live:
        yield live


@pytest.fixture(scope="session")
def chrome() -> Iterator[Chrome]:
    """One browser for all tests."""
    chrome = start_chrome()
    if chrome is None:
        pytest.skip("needs chromium and chromium-driver: apt-get install chromium chromium-driver")
    yield chrome
    chrome.quit()


def start_chrome(preferences: dict[str, object] | None = None, *flags: str) -> Chrome | None:
    """A headless Chromium; None where it or its driver is not installed. Nothing is downloaded."""
    browser, driver = shutil.which("chromium"), shutil.which("chromedriver")
    if not (browser and driver):
        return None
    options = ChromeOptions()
    options.binary_location = browser
    for argument in (*FLAGS, *flags):
        options.add_argument(argument)
    options.add_experimental_option("prefs", preferences or {})
    options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
    chrome = Chrome(options=options, service=ChromeService(driver))
    chrome.set_script_timeout(PATIENCE_S)
    return chrome


@pytest.fixture
def browser(chrome: Chrome) -> Iterator[Chrome]:
    """The browser in its usual state. The test fails if a script throws or the page's policy is violated."""
    resize(chrome, 1300, 800)
    chrome.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": []})
    list_errors(chrome)
    yield chrome
    errors = list_errors(chrome)
    chrome.get("about:blank")  # stops programs and polling
    assert errors == []


@pytest.fixture
def phone(browser: Chrome) -> Iterator[None]:
    """Give the browser a narrow touch screen."""
    resize(browser, 375, 667)
    browser.execute_cdp_cmd("Emulation.setTouchEmulationEnabled", {"enabled": True})
    yield
    browser.execute_cdp_cmd("Emulation.setTouchEmulationEnabled", {"enabled": False})


@pytest.fixture
def strict_browser(chrome: Chrome) -> Iterator[Chrome]:
    """Another browser, which allows no site cookies or storage."""
    strict = start_chrome({"profile.default_content_setting_values.cookies": 2})
    assert strict is not None, chrome
    resize(strict, 1300, 800)
    yield strict
    errors = list_errors(strict)
    strict.quit()
    assert errors == []


@pytest.fixture
def url(cluster: Live) -> str:
    return f"http://127.0.0.1:{cluster.http_port}/"


@pytest.fixture
def page(browser: Chrome, url: str) -> Playground:
    return Playground.visit(browser, url)


@pytest.fixture
def dashboard(browser: Chrome, url: str) -> Dashboard:
    return Dashboard.visit(browser, url)


@pytest.fixture
def downloads(chrome: Chrome, tmp_path: Path) -> Callable[[], Path]:
    """A function that waits for the test's download."""
    folder = tmp_path / "downloads"
    chrome.execute_cdp_cmd("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(folder)})

    def finished() -> Path | None:
        files = [file for file in folder.glob("[!.]*") if file.suffix != ".crdownload"]
        return files[0] if files and files[0].stat().st_size else None

    return lambda: eventually(finished, "a file is downloaded")
