"""The playground on other sites, and under a path prefix."""

from __future__ import annotations

import re
from urllib.parse import quote

import pytest
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

from tests.browser.accessibility import Listener, list_barriers, read_style
from tests.browser.pages import Dashboard, Playground, resize
from tests.browser.proxy import MANUAL, course_site
from tests.browser.stepping import Steps
from tests.support.network import nginx


def open_course_page(browser, site, gateway):
    """Open a page with the manual's examples, and return their playgrounds."""
    examples = "".join(re.findall(r"```html\n(.*?)```", MANUAL.read_text(), re.DOTALL)[:2])
    body = f"<main><h1>Week 1</h1>{examples.replace('https://java.example.org/', gateway)}</main>"
    browser.get(f"{site}/?{quote(body)}")
    pages = [Playground(browser, f"java-playground:nth-of-type({number})") for number in (1, 2)]
    for page in pages:
        page.get("#run")
    return pages


def test_code_blocks_on_a_listed_site_are_edited_run_and_tested(browser, sites, url):
    hello, exercise = open_course_page(browser, sites[0], url)
    assert hello.code().startswith("public class Hello {\n    public static")
    hello.paste(hello.code().replace("Hello, ", "Hi, "))
    assert (hello.run(), hello.console()) == ("Finished", "Hi, world!\n")
    assert exercise.run("Test") == "0 of 1 test passed"
    resize(browser, 375, 667)
    assert not hello.overflows()
    assert list_barriers(hello) == []
    assert exercise.get("#output").get_attribute("aria-label") == "Output 2"
    hello.click("Font size")
    hello.click("Editor at 200%")
    assert read_style(exercise, ".cm-content", "font-size") == "26px"
    hello.click("Font size")
    hello.click("Editor at 100%")
    listener = Listener.start(hello)
    hello.run()
    listener.wait_for("Finished. Hi, world!")
    hello.reload()
    assert "Hi, " in hello.code()
    hello.click("Reset")
    assert "Hello, " in hello.code()


def test_reset_brings_its_undo_onto_the_screen(browser, sites, url):
    resize(browser, 967, 408)
    code = "class Main {" + "\n" * 40 + "}"
    script = f'<script type="module" src="{url}pages/embed.js"></script>'
    browser.get(f"{sites[0]}/?" + quote(f"{script}<java-playground><pre>{code}</pre></java-playground>"))
    page = Playground(browser, "java-playground")
    page.get(".cm-line")
    page.paste("class Mine { }")
    page.click("Reset")
    assert page.script("return root.querySelector('#notice button').getBoundingClientRect().bottom") <= 408
    page.click("Undo")
    assert page.code() == "class Mine { }"


def test_edits_are_found_at_each_address_of_a_page_but_not_on_another_page(browser, sites, url):
    script = f'<script type="module" src="{url}pages/embed.js"></script>'
    body = quote(f"{script}<java-playground>class Week {{ }}</java-playground>")
    page = Playground(browser, "java-playground")

    def read_code(address: str) -> str:
        browser.get(sites[0] + address)
        page.get(".cm-line")
        return page.code()

    read_code(f"/?{body}")
    page.paste("class Edited { }")
    assert read_code(f"/index.html?{body}&utm_source=mail") == "class Edited { }"
    assert read_code(f"/?{body}&id=2") == "class Week { }"
    page.script("""const key = Object.keys(localStorage).find((one) => localStorage[one].includes('Edited'));
        localStorage[key.replace(':/?', ':/index.html?')] = localStorage[key].replace('Edited', 'Before')""")
    assert read_code(f"/?{body}") == "class Edited { }"
    page.click("Earlier")
    page.click("Restore replaced code")
    assert page.code() == "class Before { }", "release 0.10.0 stored a version for each address"
    page.script("localStorage.clear()")


def open_exercise(browser, site, gateway):
    """Open a page with the manual's example of read-only and hidden files."""
    (example,) = (
        one for one in re.findall(r"```html\n(.*?)```", MANUAL.read_text(), re.DOTALL) if "data-hidden" in one
    )
    script = f'<script type="module" src="{gateway}pages/embed.js"></script>'
    browser.get(f"{site}/?" + quote(f"{script}<main><h1>Week 2</h1>{example}</main>"))
    page = Playground(browser, "java-playground")
    page.get("#run")
    return page


def test_read_only_files_stay_unchanged_and_hidden_tests_run_without_a_tab(browser, sites, url):
    page = open_exercise(browser, sites[0], url)
    assert page.tabs() == ["Main.java (read-only)", "Words.java"]
    assert page.code().startswith("public class Words")
    page.click("Main.java")
    before = page.code()
    page.paste("class Other { }")
    page.press("x", Keys.BACKSPACE, Keys.ENTER, Keys.TAB)
    assert page.code() == before
    assert page.run("Test") == "0 of 1 test passed"
    assert not page.all("#tests :is(.link, .trace-test)")
    page.click("Words.java")
    original = page.code()
    page.paste(original.replace("shout", "whisper"))
    page.wait_for("#problems", "WordsTest.java:6 (hidden file) cannot find symbol")
    assert page.violations() == []
    page.paste(original.replace("return text", "return text.toUpperCase()"))
    page.reload()
    assert (page.tabs(), page.run("Test")) == (["Main.java (read-only)", "Words.java"], "1 of 1 test passed")
    page.script("window.open = (link) => location.assign(link)")
    page.click("Open")
    full = Playground(browser)
    full.until(
        lambda: full.tabs() == ["Main.java (read-only)", "Words.java"], "the link keeps the files' access"
    )
    full.click("Main.java")
    assert len(full.all("#file-actions :disabled")) == 2
    assert full.run("Test") == "1 of 1 test passed"


@pytest.mark.lengthy
def test_an_embedded_trace_skips_hidden_files(browser, sites, url):
    main = "class Main {\n public static void main(String[] a) {\n int n = Helper.get();\n }\n}"
    helper = "class Helper { static int get() { int secret = 6; return secret + 1; } }"
    element = f"<java-playground><pre>{main}</pre><pre data-hidden hidden>{helper}</pre></java-playground>"
    script = f'<script type="module" src="{url}pages/embed.js"></script>'
    browser.get(f"{sites[0]}/?" + quote(f"{script}<main><h1>Week 3</h1>{element}</main>"))
    page = Playground(browser, "java-playground")
    Steps.open(page)
    for _ in range(int(page.get("#position").get_attribute("max"))):
        assert "Helper" not in page.text("#stepper")
        page.click("Next step")
    assert "n7" in page.text(".is-running")


@pytest.mark.lengthy
def test_a_code_block_is_read_as_it_is_shown_or_refused(browser, sites, url):
    blocks = (
        "<button>Copy</button><code><span>class</span> A {<br>&nbsp; // one<br>&nbsp; int a;<br>}</code>",
        "class A { java.util.List<String> names; }",
    )
    body = "".join(f"<java-playground><pre>{block}</pre></java-playground>" for block in blocks)
    browser.get(f"{sites[0]}/?" + quote(f'<script type="module" src="{url}pages/embed.js"></script>{body}'))
    formatted, unescaped = (Playground(browser, f"java-playground:nth-of-type({one})") for one in (1, 2))
    formatted.get("#run")
    assert formatted.code() == "class A {\n  // one\n  int a;\n}"
    unescaped.wait_for("[role=alert]", "has <string> in it. Write < as &lt;")


def test_a_site_that_is_not_listed_runs_nothing(browser, sites, url):
    hello, _ = open_course_page(browser, sites[1], url)
    assert hello.run() == "No connection"
    browser.get_log("browser")  # has the refusals


def test_only_listed_sites_can_frame_the_playground(browser, sites, url):
    for site, hosts in zip(sites, (1, 0), strict=True):
        browser.get(f"{site}/?" + quote(f'<iframe src="{url}"></iframe>'))
        browser.switch_to.frame(0)
        assert len(browser.find_elements(By.ID, "host")) == hosts
        browser.switch_to.default_content()
    browser.get_log("browser")


@pytest.mark.lengthy
@nginx.needed
def test_both_views_work_under_a_path_prefix(browser, url, tmp_path):
    prefix = "java/"
    with course_site(tmp_path, url) as site:
        page = Playground.visit(browser, site + prefix)
        assert page.run() == "Finished"
        assert page.console().startswith("Hello from Java")
        requested = page.script("return performance.getEntriesByType('resource').map(one => one.name)")
        assert all(name.startswith(site + prefix) for name in requested)
        assert not [name for name in requested if re.search("v1/cluster|v1/stats|/logs/", name)]
        dashboard = Dashboard(browser)
        dashboard.click("Cluster")
        dashboard.wait_for("#log", "started as gateway")
        dashboard.click("Playground")
        assert browser.current_url == site + prefix
        assert Playground(browser).run() == "Finished"  # also keeps the proxy up until the page has loaded
