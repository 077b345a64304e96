"""The start page and the editor of exercises, as a teacher with a token uses them."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

import attrs
from selenium.webdriver import Chrome
from selenium.webdriver.common.keys import Keys

from cluster.client.owner import find_owner_token
from frontend import bundle
from tests.browser.pages import ExercisePage, TeacherPage, clear_storage
from tests.integration.live import live_cluster
from tests.support.projects.zips import zip_bytes


@attrs.frozen
class AuthorPage(TeacherPage):
    @classmethod
    def start(cls, chrome: Chrome, url: str, token: str = "") -> AuthorPage:
        """Open the start page as on a first visit: enter `token`, or else follow the link of `up`."""
        clear_storage(chrome, url)
        chrome.get(f"{url}teach" if token else f"{url}teach#{find_owner_token(url)}")
        page = cls(chrome)
        if token:
            page.get("#token").send_keys(token, Keys.ENTER)
        page.get("#start")
        return page

    def begin(self, template: str) -> None:
        self.click("New exercise")
        self.click(template)
        self.get("#statement")

    def type(self, selector: str, text: str) -> None:
        """Replace the text of a field."""
        self.get(selector).click()
        self.chord(Keys.CONTROL, "a")
        self.press(text)

    def value(self, selector: str) -> str:
        return self.get(selector).get_property("value")

    def select(self, part: str) -> None:
        self.click(part)
        self.wait_for("#author-edit [aria-current=true]", part)

    def wait_until_saved(self) -> None:
        self.wait_for("#draft-state", "Draft saved")

    def check(self) -> str:
        """Return the heading and the summary of the check's result."""
        self.click("Check")
        return self.until(lambda: self.text("#passed, #refusal"), "the check ends")

    def publish(self, name: str = "", course: str = "") -> None:
        """Publish a new exercise under this name, or else a new version."""
        self.click("Publish")
        self.get("dialog")
        if name:
            self.type("#field-name", name)
        if course:
            self.choose("#field-course", "A new course…")
            self.type("#field-course-name", course)
        self.click("Publish now")
        self.wait_for("dialog h2", "is published")

    def enrol(self, class_list: str) -> None:
        self.click("Add students")
        self.get("#field-list").send_keys(class_list)
        self.click("Continue")
        self.wait_for("dialog", "If that is right")
        self.click("Continue")
        self.wait_for("dialog h2", "Links of")

    @contextmanager
    def follow(self, button: str = "") -> Iterator[ExercisePage]:
        """Go to the tab that a button opens, or to an empty one, and come back."""
        own, before = self.chrome.current_window_handle, set(self.chrome.window_handles)
        if button:
            self.click(button)
            (tab,) = self.until(lambda: set(self.chrome.window_handles) - before, "a tab opens")
            self.chrome.switch_to.window(tab)
        else:
            self.chrome.switch_to.new_window("tab")
        try:
            yield ExercisePage(self.chrome)
        finally:
            self.chrome.close()
            self.chrome.switch_to.window(own)


LOSE_RESPONSE = """const send = window.fetch;
    window.fetch = async (url, options) => {
        const response = await send(url, options);
        if (!String(url).endsWith('publications') || options.body.includes('dry_run')) return response;
        window.fetch = send;
        throw new TypeError('lost');
    }"""


def open_zip(browser, url, tmp_path, files):
    (tmp_path / "task.zip").write_bytes(zip_bytes(files))
    page = AuthorPage.start(browser, url)
    page.click("New exercise")
    page.get("#zip-input").send_keys(str(tmp_path / "task.zip"))
    page.get("#statement")
    return page


def serve_authors(tmp_path_factory):
    """Yield a private gateway's URL. The shared one has a public address for LTI, and reads no folders."""
    bundle.build()
    with live_cluster(tmp_path_factory.mktemp("author") / "c", 1) as cluster:
        yield f"http://127.0.0.1:{cluster.http_port}/"
