"""Debian's Firefox and WebKit. Their only way out is a proxy, which knows only the test's sites."""

from __future__ import annotations

import contextlib
import os
import select
import shutil
import socket
import socketserver
import subprocess
import threading
from collections.abc import Iterator, Mapping
from pathlib import Path

import pytest
from selenium import webdriver
from selenium.webdriver.remote.webdriver import WebDriver

_GECKODRIVER = Path(__file__).parents[2] / "build/geckodriver/bin/geckodriver"
_MISSING = "needs Firefox and WebKit: .ci/install browsers"

_FIREFOX_OFF = (
    "app.normandy.enabled",
    "app.update.auto",
    "browser.region.update.enabled",
    "datareporting.healthreport.uploadEnabled",
    "dom.push.connection.enabled",
    "dom.security.https_first",
    "extensions.update.enabled",
    "media.gmp-manager.updateEnabled",
    "network.captive-portal-service.enabled",
    "network.connectivity-service.enabled",
    "network.dns.native_https_query",
    "network.proxy.allow_bypass",
    "network.proxy.failover_direct",
    "toolkit.telemetry.enabled",
)


@contextlib.contextmanager
def serve_proxy(ports: Mapping[str, int]) -> Iterator[int]:
    """Yield the port of a SOCKS 5 proxy. A browser leaves names to it, and so needs no resolver.

    Args:
        ports: for each host name, the loopback port that serves its port 80.
    """
    connect = b"\5\1\0\3"
    targets = {connect + bytes([len(name)]) + name.encode() + (80).to_bytes(2): ports[name] for name in ports}
    no_authentication = b"\5\0"
    connected = b"\5\0\0\1" + bytes(6)
    forbidden = b"\5\2\0\1" + bytes(6)

    class Relay(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            browser = self.request
            with contextlib.suppress(ConnectionError):
                browser.recv(512)
                browser.sendall(no_authentication)
                if (port := targets.get(browser.recv(512))) is None:
                    browser.sendall(forbidden)
                    return
                with socket.create_connection(("127.0.0.1", port)) as gateway:
                    browser.sendall(connected)
                    _forward({browser: gateway, gateway: browser})

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay) as server:
        server.daemon_threads = True
        server.socket.listen(64)
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05}).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()


def _forward(targets: dict[socket.socket, socket.socket]) -> None:
    while True:
        for source in select.select(list(targets), [], [])[0]:
            if not (data := source.recv(65536)):
                return
            targets[source].sendall(data)


def _isolate(home: Path) -> dict[str, str]:
    """Return an environment without the user's desktop and the system's services."""
    return {
        "PATH": os.environ["PATH"],
        "HOME": str(home),
        "LANG": "C.UTF-8",
        "DBUS_SESSION_BUS_ADDRESS": "disabled:",
        "DBUS_SYSTEM_BUS_ADDRESS": "disabled:",
        "GIO_USE_NETWORK_MONITOR": "base",
        "NO_AT_BRIDGE": "1",
    }


@contextlib.contextmanager
def open_firefox(home: Path, proxy_port: int, *, restores: bool = False) -> Iterator[WebDriver]:
    """The profile stays in `home`. With `restores`, the browser reopens the tabs of its last run."""
    program = shutil.which("firefox-esr")
    driver = shutil.which(_GECKODRIVER) or shutil.which("geckodriver")
    if not (program and driver):
        pytest.skip(_MISSING)
    options = webdriver.FirefoxOptions()
    options.binary_location = program
    (home / "profile").mkdir(exist_ok=True)
    for argument in ("--headless", "--profile", str(home / "profile")):
        options.add_argument(argument)
    preferences = {
        **dict.fromkeys(_FIREFOX_OFF, False),
        "browser.startup.page": 3 if restores else 0,
        "network.dns.disabled": True,
        "network.trr.mode": 5,  # no DNS over HTTPS
        "network.proxy.type": 1,
        "network.proxy.socks": "127.0.0.1",
        "network.proxy.socks_port": proxy_port,
        "network.proxy.socks5_remote_dns": True,
        "network.proxy.allow_hijacking_localhost": True,
        "ui.prefersReducedMotion": 1,
    }
    for name, value in preferences.items():
        options.set_preference(name, value)
    service = webdriver.FirefoxService(str(driver), env=_isolate(home))
    with webdriver.Firefox(options, service) as browser:
        yield browser


@contextlib.contextmanager
def _open_display() -> Iterator[str]:
    command = ["Xvfb", "-displayfd", "1", "-nolisten", "tcp", "-screen", "0", "1400x900x24"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        try:
            yield f":{server.stdout.readline().strip()}"
        finally:
            server.terminate()


@contextlib.contextmanager
def open_webkit(home: Path, proxy_port: int) -> Iterator[WebDriver]:
    program = max(Path("/usr/lib").glob("*/webkit2gtk-*/MiniBrowser"), default=None)
    driver = shutil.which("WebKitWebDriver")
    if not (program and driver and shutil.which("Xvfb")):
        pytest.skip(_MISSING)
    options = webdriver.WebKitGTKOptions()
    options.binary_location = str(program)
    for argument in ("--automation", f"--proxy=socks5://127.0.0.1:{proxy_port}"):
        options.add_argument(argument)
    # Without a GPU, the pages' animations take CPU time from the cluster.
    settings = home / ".config/gtk-3.0/settings.ini"
    settings.parent.mkdir(parents=True)
    settings.write_text("[Settings]\ngtk-enable-animations=false\n")
    with _open_display() as display:
        environment = _isolate(home) | {"DISPLAY": display, "WEBKIT_DISABLE_COMPOSITING_MODE": "1"}
        service = webdriver.WebKitGTKService(driver, env=environment)
        with webdriver.WebKitGTK(options, service) as browser:
            yield browser
