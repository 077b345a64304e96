"""Page objects for the playground and the dashboard."""

from __future__ import annotations

import base64
import json
import tarfile
import time
import zlib
from collections.abc import Callable
from functools import cache
from typing import Any
from urllib.parse import quote, urljoin

import attrs
import pytest
from selenium.common.exceptions import (
    NoSuchElementException,
    StaleElementReferenceException,
)
from selenium.webdriver import Chrome
from selenium.webdriver.common.action_chains import ActionChains
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.remote.webelement import WebElement
from selenium.webdriver.support.select import Select

from frontend import packages
from tests.support.waiting import NotInTime, eventually

_REDRAWN = (NoSuchElementException, StaleElementReferenceException)
PATIENCE_S = 90.0


def resize(chrome: Chrome, width: int, height: int) -> None:
    metrics = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
    chrome.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", metrics)


def prefer_theme(chrome: Chrome, theme: str) -> None:
    features = [{"name": "prefers-color-scheme", "value": theme}]
    chrome.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": features})


def list_errors(chrome: Chrome) -> list[str]:
    """Return the errors logged since the last call, except for error responses, which the page handles."""
    entries = chrome.get_log("browser")
    return [one["message"] for one in entries if one["level"] == "SEVERE" and one["source"] != "network"]


def clear_storage(chrome: Chrome, url: str) -> None:
    chrome.get(urljoin(url, "livez"))
    script = "localStorage.clear(); sessionStorage.clear(); "
    chrome.execute_async_script(
        script + "indexedDB.deleteDatabase('javacluster').onsuccess = () => arguments[0]()"
    )


def enter_frame(chrome: Chrome, site: str, link: str) -> None:
    """Open a page of another site that frames a link, with the size that Moodle gives it on a laptop."""
    frame = f'<iframe title="Java" src="{link}" width="967" height="408"></iframe>'
    chrome.get(f"{site}/?{quote(frame)}")
    View(chrome).get("iframe").apply(chrome.switch_to.frame)


def fragment_of(value: object) -> str:
    """Return the fragment of a share link."""
    packed = zlib.compress(json.dumps(value).encode(), wbits=-15)
    return "#p=" + base64.urlsafe_b64encode(packed).decode().rstrip("=")


@cache
def _axe_source() -> str:
    (package,) = (one for one in packages.locked_packages() if one.name == "axe-core")
    packages.fetch([package])
    with tarfile.open(package.tarball) as archive:
        return archive.extractfile("package/axe.min.js").read().decode()


@attrs.frozen
class Locator:
    """The first element that matches a selector. Each use finds it again: any response may redraw it."""

    view: View
    selector: str

    def apply(self, action: Callable[[WebElement], Any]) -> Any:
        """Return the result of `action` for the current element."""

        def apply_to_first() -> list[Any]:
            return [action(one) for one in self.view.all(self.selector)[:1]]

        return self.view.until(apply_to_first, f"there is {self.selector}")[0]

    def click(self) -> None:
        self.apply(WebElement.click)

    def clear(self) -> None:
        self.apply(WebElement.clear)

    def send_keys(self, *keys: str) -> None:
        self.apply(lambda one: one.send_keys(*keys))

    def set_value(self, value: str) -> None:
        self.apply(lambda one: self.view.script("arguments[0].value = arguments[1]", one, value))

    def get_attribute(self, name: str) -> Any:
        return self.apply(lambda one: one.get_attribute(name))

    def get_property(self, name: str) -> Any:
        return self.apply(lambda one: one.get_property(name))

    def is_displayed(self) -> bool:
        return self.apply(WebElement.is_displayed)

    def is_enabled(self) -> bool:
        return self.apply(WebElement.is_enabled)

    @property
    def size(self) -> dict[str, int]:
        return self.apply(lambda one: one.size)

    @property
    def text(self) -> str:
        return self.apply(lambda one: one.text)


@attrs.frozen
class View:
    """A document, or the shadow root of the element `host`."""

    chrome: Chrome
    host: str = ""

    def script(self, text: str, *arguments: object) -> Any:
        """Run a script in which `root` is this view, which is empty until the page has created it."""
        shadow = f"document.querySelector({json.dumps(self.host)})?.shadowRoot ?? new DocumentFragment()"
        root = shadow if self.host else "document"
        return self.chrome.execute_script(f"const root = {root}; {text}", *arguments)

    def all(self, selector: str) -> list[WebElement]:
        """Return the matching elements. Use them only within `until`: a redraw makes them stale."""
        return self.script("return [...root.querySelectorAll(arguments[0])]", selector)

    def get(self, selector: str) -> Locator:
        """Wait until an element matches."""
        self.until(lambda: self.all(selector), f"there is {selector}")
        return Locator(self, selector)

    def colours(self, selector: str) -> list[str]:
        self.get(selector)
        script = "return [...root.querySelectorAll(arguments[0])].map(one => getComputedStyle(one).color)"
        return self.script(script, selector)

    def texts(self, selector: str) -> list[str]:
        script = "return [...root.querySelectorAll(arguments[0])].map(one => one.textContent)"
        return self.script(script, selector)

    def text(self, selector: str) -> str:
        return "".join(self.texts(selector))

    def until(self, condition: Callable[[], Any], what: str) -> Any:
        """Poll until `condition` is true, and return its value."""
        try:
            return eventually(condition, what, PATIENCE_S, retry_on=_REDRAWN)
        except NotInTime as error:
            shown = self.script("return root.querySelector('#playground, main')?.innerText.slice(-2000)")
            entries = self.chrome.get_log("browser") if isinstance(self.chrome, Chrome) else []
            logged = [one["message"] for one in entries]  # also failed downloads
            pytest.fail(f"{error}\n{shown}\n{logged}")

    def wait_for(self, selector: str, text: str) -> None:
        self.until(lambda: text in self.text(selector), f"{selector} has {text!r}")

    def click(self, label: str) -> None:
        """Click the visible button or link whose name is `label`, or else begins with it."""
        script = """const name = one => (one.ariaLabel ?? one.textContent).trim();
            const found = [...root.querySelectorAll('button, a, summary')]
                .filter(one => one.checkVisibility() && name(one).startsWith(arguments[0]));
            return found.find(one => name(one) === arguments[0]) ?? found[0]"""
        self.until(lambda: (one := self.script(script, label)) and (one.click() or True), f"click {label}")

    def choose(self, selector: str, text: str) -> None:
        self.wait_for(selector, text)
        self.get(selector).apply(lambda one: Select(one).select_by_visible_text(text))

    def press(self, *keys: str) -> None:
        """Send keys to the element that has the focus."""
        ActionChains(self.chrome, duration=0).send_keys(*keys).perform()

    def chord(self, *keys: str) -> None:
        """Press the last key while the others are held."""
        actions = ActionChains(self.chrome, duration=0)
        for key in keys:
            actions.key_down(key)
        for key in reversed(keys):
            actions.key_up(key)
        actions.perform()

    def focused(self) -> str:
        """Return the name of the element that has the focus."""
        script = "const one = root.activeElement ?? document.activeElement; "
        return self.script(script + "return (one.ariaLabel ?? one.textContent).trim()")

    def violations(self) -> list[str]:
        """Return what axe-core reports about the whole page, in both themes."""
        if not self.chrome.execute_script("return 'axe' in window"):
            self.chrome.execute_script(_axe_source())
        script = "axe.run({preload: false, resultTypes: ['violations']})"
        script += ".then(result => arguments[0](result.violations))"
        found = []
        for theme in ("dark", "light"):
            prefer_theme(self.chrome, theme)
            for rule in self.chrome.execute_async_script(script):
                found += [f"{theme}: {one['target']}: {one['failureSummary']}" for one in rule["nodes"]]
        return found

    def list_requests(self) -> list[str]:
        """Return the paths of the page's finished requests, without those that the cache has served."""
        return self.script("""return performance.getEntries()
            .filter(one => one.transferSize).map(one => new URL(one.name).pathname)""")

    def overflows(self) -> bool:
        """Return whether the page can be scrolled sideways."""
        return self.script(
            "const page = document.documentElement; return page.scrollWidth > page.clientWidth"
        )


@attrs.frozen
class Playground(View):
    """The gateway's playground, or an embedded one."""

    host: str = "#host"

    @classmethod
    def visit(cls, chrome: Chrome, url: str) -> Playground:
        """Open the playground as on a first visit."""
        clear_storage(chrome, url)
        chrome.get(url)
        page = cls(chrome)
        page.get("#java")
        return page

    def reload(self) -> None:
        self.chrome.refresh()
        self.get("#run")

    def load(self, files: dict[str, str], **fields: str) -> None:
        """Open a project, by following a link."""
        listed = [{"name": name, "text": text} for name, text in files.items()]
        # The page replaces the history entry, and so this state, once it has opened the project.
        script = "location.hash = arguments[0]; history.replaceState('loading', '')"
        self.script(script, fragment_of({"files": listed, **fields}))
        self.until(lambda: self.script("return history.state === null"), "the project is open")

    def load_main(self, statements: str, **fields: str) -> None:
        """Replace the project by a `main` method whose statements begin in line 3."""
        head = "public class Main {\n    public static void main(String[] args) throws Exception {\n"
        self.load({"Main.java": f"{head}        {statements}\n    }}\n}}\n"}, **fields)

    def example(self, name: str) -> None:
        self.click("Examples")
        self.click(name)

    def restart(self) -> None:
        """Open the page as a new browser tab would."""
        address = self.chrome.current_url.partition("#")[0]
        self.chrome.get(urljoin(address, "livez"))
        self.chrome.execute_script("sessionStorage.clear()")
        self.chrome.get(address)
        self.get("#java")

    def list_projects(self) -> list[str]:
        """Open the list of projects, and return their names."""
        self.click("Project")
        self.click("Your projects")
        return self.texts("#projects b")

    def open_project(self, name: str) -> None:
        self.list_projects()
        self.click(name)

    def tabs(self) -> list[str]:
        return self.script("return [...root.querySelectorAll('[role=tab]')].map(tab => tab.title)")

    def code(self) -> str:
        """Return the lines that the editor shows."""
        return "\n".join(self.texts(".cm-line"))

    def cursor_line(self) -> tuple[str, str]:
        """Return the open file, and the text of the line with the cursor."""
        name = self.get("[aria-selected=true][role=tab]").get_attribute("title")
        return name, self.text(".cm-activeLine").strip()

    def measure_editor(self) -> dict[str, Any]:
        """Return the `lines` that fit on the screen, and the height of the `cursor`; None if it is hidden."""
        return self.script("""return (async () => {
            for (let frame = 0; frame < 3; frame += 1) await new Promise(requestAnimationFrame);
            const scroller = root.querySelector('.cm-scroller');
            const {top, left} = scroller.getBoundingClientRect();
            const bottom = Math.min(top + scroller.clientHeight, innerHeight);
            const {paddingTop, lineHeight} = getComputedStyle(root.querySelector('.cm-content'));
            const line = root.querySelector('.cm-activeLine').getBoundingClientRect();
            const isVisible = [line.top + 4, line.bottom - 4]
                .every(y => y < bottom && scroller.contains(root.elementFromPoint(left + 80, y)));
            const lines = Math.floor((bottom - top - parseFloat(paddingTop)) / parseFloat(lineHeight));
            return {lines, cursor: isVisible ? line.top : null};
        })()""")

    def focus_editor(self) -> None:
        self.script("root.querySelector('.cm-content').focus()")

    def paste(self, text: str) -> None:
        """Replace the open file's text."""
        self.focus_editor()
        self.chord(Keys.CONTROL, "a")
        self.paste_here(text)

    def paste_here(self, text: str) -> None:
        script = """const clipboardData = new DataTransfer();
            clipboardData.setData('text/plain', arguments[0]);
            root.activeElement.dispatchEvent(new ClipboardEvent('paste', {clipboardData}))"""
        self.script(script, text)

    def complete(self, name: str, *, accept: bool = True) -> None:
        """Wait until `name` is the first completion, and accept it."""
        enabled_list = ".cm-tooltip-autocomplete:not(.cm-tooltip-autocomplete-disabled)"
        dropped_at = time.monotonic() + 10

        def is_offered() -> bool:
            nonlocal dropped_at
            if time.monotonic() > dropped_at:  # a busy cluster drops requests
                self.chord(Keys.CONTROL, " ")
                dropped_at += 10
            return self.texts(f"{enabled_list} li:first-child .cm-completionLabel") == [name]

        self.until(is_offered, f"{name} is offered")
        if accept:
            time.sleep(0.1)  # CodeMirror ignores keys for 75 ms after the list has opened
            self.press(*([] if self.all("li[aria-selected]") else [Keys.DOWN]), Keys.TAB)

    def console(self) -> str:
        return self.text("#console")

    def shows_exception(self) -> bool:
        """Return whether the first line of an exception is in the console's visible part."""
        return self.script("""const [line, view] = ['.exception', '#console']
                .map(selector => root.querySelector(selector).getBoundingClientRect());
            return line.top >= view.top && line.top < view.bottom - 20""")

    def verdict(self) -> str:
        """Wait for the end of the run, and return its verdict."""
        self.until(lambda: self.text("#run") == "Run" and self.text("#verdict"), "the run ends")
        return self.text("#verdict")

    def run(self, action: str = "Run") -> str:
        self.click(action)
        return self.verdict()

    def answer(self, text: str) -> None:
        """Wait until the program reads, and type a line where the focus is."""
        self.wait_for("#verdict", "Waiting for input")
        self.press(text, Keys.ENTER)


@attrs.frozen
class ExercisePage(Playground):
    """The students' page."""

    @classmethod
    def open(cls, chrome: Chrome, link: str, ready: str = "#submit") -> ExercisePage:
        chrome.get("about:blank")  # links may differ only in their fragments
        chrome.get(link)
        page = cls(chrome)
        page.get(ready)
        return page


@attrs.frozen
class TeacherPage(Playground):
    """The teacher's page."""

    @classmethod
    def open(cls, chrome: Chrome, url: str, credential: str, ready: str = "#students") -> TeacherPage:
        chrome.get("about:blank")
        chrome.get(f"{url}teach#{credential}")
        page = cls(chrome)
        page.get(ready)
        return page

    def column(self, heading: str) -> list[str]:
        """Return the cells of a column of the table of students."""
        script = """const [head, ...rows] = root.querySelectorAll('#students tr');
            const index = [...head?.cells ?? []].findIndex(cell => cell.textContent === arguments[0]);
            return rows.map(row => row.cells[index].textContent)"""
        return self.script(script, heading)

    def fill(self, **values: str) -> None:
        """Set fields of the open dialog, and save it."""
        for name, value in values.items():
            self.get(f"dialog [name={name}]").set_value(value)
        self.click("Save")


@attrs.frozen
class Dashboard(View):
    """The cluster's dashboard."""

    @classmethod
    def visit(cls, chrome: Chrome, url: str) -> Dashboard:
        chrome.get(url + "dashboard")
        page = cls(chrome)
        page.wait_for("#state", "Serving")
        return page

    def rows(self) -> dict[int, str]:
        """Return each node's kind: `good`, `lead`, `warn`, `bad` or `gate`."""
        script = "return [...root.querySelectorAll('#nodes tr')].map(tr => [+tr.dataset.node, tr.className])"
        return dict(self.script(script))
