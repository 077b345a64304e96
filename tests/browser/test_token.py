"""The page at a gateway that asks for tokens."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from selenium.webdriver import Chrome
from selenium.webdriver.common.keys import Keys

from cluster.config import tokens
from cluster.config.tokens import Token, digest_of, new_token
from frontend import bundle
from tests.browser.pages import Dashboard, Playground, resize
from tests.browser.proxy import course_site
from tests.integration.live import live_cluster
from tests.support.drop_in import judge0_ide
from tests.support.network import nginx

TOKEN = new_token()


@pytest.fixture(scope="module")
def url(chrome: Chrome, tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """A gateway's page; its cluster is one peer."""
    del chrome  # without a browser there is no need for a cluster
    bundle.build()
    directory = tmp_path_factory.mktemp("tokens")
    file = directory / "tokens.yml"
    file.write_text(tokens.render((Token(name="ann", sha256=digest_of(TOKEN)),)))
    settings = {"gateway__tokens_file": file, "gateway__compat__interfaces": "[judge0]"}
    with live_cluster(directory / "c", peers=1, **settings) as live:
        yield f"http://127.0.0.1:{live.http_port}/"


def test_the_page_asks_for_a_token_and_keeps_it_out_of_sight(page: Playground, url: str) -> None:
    page.click("Run")
    page.wait_for("dialog", "requires a token")
    page.press(Keys.ESCAPE)
    assert page.verdict() == "Token needed"
    page.click("Run")
    page.wait_for("dialog", "requires a token")
    page.press("jc_wrong", Keys.ENTER)
    page.wait_for("dialog", "does not know")
    page.press(Keys.ESCAPE)
    assert (
        page.text("#message")
        == "This server does not know your token. Run the program again to enter another."
    )
    page.click("Run")
    page.wait_for("dialog", "does not know")
    page.press(TOKEN, Keys.ENTER)
    page.wait_for("#verdict", "Finished")
    assert TOKEN not in page.script(
        "return JSON.stringify([localStorage, sessionStorage, document.cookie, location])"
    )
    page.reload()
    assert page.run() == "Finished"
    dashboard = Dashboard.visit(page.chrome, url)
    dashboard.wait_for("#log", "started as gateway")
    dashboard.click("Token")
    dashboard.click("Use token")
    dashboard.click("Enter a token")


@pytest.mark.parametrize("width", [1300, 375])
def test_the_footer_says_that_live_errors_need_a_token(page: Playground, width: int) -> None:
    resize(page.chrome, width, 667)
    page.load_main("int n = 1")
    page.wait_for("#summary", "Live errors need a token")
    assert page.get("#summary").is_displayed()
    page.click("Enter a token")
    page.wait_for("dialog", "requires a token")
    page.press(TOKEN, Keys.ENTER)
    page.wait_for("#problems", "';' expected")
    assert page.text("#summary") == "1 error"


@nginx.needed
def test_a_proxy_adds_the_token_so_that_no_page_has_it(browser: Chrome, url: str, tmp_path: Path) -> None:
    with course_site(tmp_path, url, TOKEN) as site:
        assert Playground.visit(browser, f"{site}java/").run() == "Finished"


def test_with_a_token_any_site_may_use_judge0s_interface(
    chrome: Chrome, url: str, sites: tuple[str, str]
) -> None:
    """The page of `test_judge0_ide`, of which the gateway knows nothing."""
    chrome.get(sites[1])
    shown = judge0_ide.run(chrome, url.rstrip("/"), {"Authorization": f"Bearer {TOKEN}"})
    assert (shown.get("status"), shown.get("output")) == ("Accepted", "hello, Zoë\n0")
    assert "401" in judge0_ide.run(chrome, url.rstrip("/"), {})["error"]
    chrome.get_log("browser")  # has the refusal
