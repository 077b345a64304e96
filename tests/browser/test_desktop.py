"""The desktop's drawing and input. The tests stand in for the gateway's WebSocket, so no program runs."""

from __future__ import annotations

import base64
import time

import attrs
import msgspec
import pytest
from msgspec.structs import replace
from selenium.webdriver.common.action_chains import ActionChains
from selenium.webdriver.common.keys import Keys

from cluster.wire.windows import Patch, ScreenFrame, Window, WindowEvent, WindowKind
from tests.browser.desktop import ShownWindow
from tests.browser.pages import Playground, resize

MAIN = Window(1, WindowKind.FRAME, "Main", 0, 0, 400, 300, focused=True)
EDITOR = replace(MAIN, text_input=True)

SOCKET = """window.sent = [];
    window.WebSocket = class {
        static OPEN = 1;
        readyState = 1;
        constructor() { window.socket = this; setTimeout(() => this.onopen()); }
        send(text) { sent.push(JSON.parse(text)); }
        close() {}
    }"""
PAINT = """const [width, height, colour] = arguments;
    const canvas = Object.assign(document.createElement('canvas'), {width, height});
    Object.assign(canvas.getContext('2d'), {fillStyle: `#${colour}`}).fillRect(0, 0, width, height);
    return canvas.toDataURL().split(',')[1]"""


@attrs.define
class FakeGateway:
    """The gateway's end of a run."""

    page: Playground
    frames: int = 0

    def send(self, *messages):
        script = "for (const each of arguments) socket.onmessage({data: JSON.stringify(each)})"
        self.page.script(script, *messages)

    def paint(self, window, colour="eeeeee"):
        png = base64.b64decode(self.page.script(PAINT, window.width, window.height, colour))
        return Patch(window.id, 0, 0, png)

    def build_frame(self, windows, patches):
        self.frames += 1
        return {"type": "frame", **msgspec.to_builtins(ScreenFrame(self.frames, windows, patches, False))}

    def show(self, *windows):
        """Show windows, and return the first one."""
        self.send(self.build_frame(windows, tuple(map(self.paint, windows))))
        self.page.until(lambda: self.frames in self.list_acknowledged(), "the frame is acknowledged")
        return ShownWindow(self.page, windows[0].title)

    def list_received(self, kind):
        return [each for each in self.page.script("return sent") if each["type"] == kind]

    def list_acknowledged(self):
        return [each["number"] for each in self.list_received("frame_ack")]

    def list_events(self, *kinds):
        """Return the events of these kinds. All events must be valid."""
        events = [each for message in self.list_received("window_events") for each in message["events"]]
        return [each for each in msgspec.convert(events, list[WindowEvent]) if each.kind in kinds]

    def wait_for_event(self, kind):
        return self.page.until(lambda: self.list_events(kind), f"there is an event {kind}")[-1]

    def read_typed(self):
        return "".join(each.text for each in self.list_events("key_down", "text"))


@pytest.fixture
def gateway(page):
    page.load_main("new javax.swing.JFrame();")
    page.script(SOCKET)
    page.click("Run")
    fake = FakeGateway(page)
    page.until(lambda: fake.list_received("start"), "the run starts")
    return fake


def compose(page, *stages):
    """Compose a text with an input method, and commit its last stage."""
    for text in stages[:-1]:
        selection = {"selectionStart": len(text), "selectionEnd": len(text)}
        page.chrome.execute_cdp_cmd("Input.imeSetComposition", {"text": text, **selection})
    page.chrome.execute_cdp_cmd("Input.insertText", {"text": stages[-1]})


def test_frames_are_drawn_in_order_and_a_restart_discards_them(page, gateway):
    large = replace(MAIN, width=2000, height=2000)
    slow = gateway.build_frame((large,), (gateway.paint(large, "ff0000"),))
    quick = gateway.build_frame((large,), (replace(gateway.paint(MAIN, "0000ff"), x=10, y=20),))
    gateway.send(slow, quick)
    page.until(lambda: gateway.list_acknowledged() == [1, 2], "both frames are acknowledged")
    window = ShownWindow(page, "Main")
    assert window.read_colour(9, 20) == "ff0000"
    assert window.read_colour(10, 20) == "0000ff"
    gateway.send(gateway.build_frame((large,), ()), {"type": "restarted"})
    page.wait_for("#console", "starts again")
    assert not page.all("#desktop")
    gateway.send(slow)
    window.wait_for_colour(10, 20, "ff0000")
    page.until(lambda: gateway.list_acknowledged() == [1, 2, 1], "only the new start's frame is acknowledged")


def test_the_mouse_reports_buttons_double_clicks_drags_and_the_wheel(gateway):
    window = gateway.show(MAIN)
    now = time.time()  # a slow host must not separate the clicks
    window.click(10, 20, timestamp=now)
    window.click(10, 20, timestamp=now)
    window.click(10, 20, "right", timestamp=now)
    window.drag((50, 60), (-300, 70))
    window.use_mouse("mouseWheel", window.locate(5, 6), deltaX=0, deltaY=-200)
    assert gateway.wait_for_event("wheel").count == -2
    assert gateway.list_events("mouse_up") == [
        WindowEvent("mouse_up", 1, 10, 20, button=1),
        WindowEvent("mouse_up", 1, 10, 20, button=1, count=2),
        WindowEvent("mouse_up", 1, 10, 20, button=3),
        WindowEvent("mouse_up", 1, -300, 70, button=1),
    ]


def test_a_menu_that_is_shifted_under_the_pointer_gets_a_drag_but_not_its_opening_click(page, gateway):
    window = gateway.show(MAIN)
    start = window.locate(50, 290)
    window.use_mouse("mousePressed", start, "left")
    gateway.show(MAIN, Window(2, WindowKind.POPUP, "", 0, 300, 100, 400, owner=1, decorated=False))
    menu = ShownWindow(page, "Popup")
    assert menu.measure()["top"] < start[1]
    window.use_mouse("mouseReleased", start, "left")
    window.use_mouse("mousePressed", window.locate(200, 290), "left")
    window.use_mouse("mouseMoved", menu.locate(50, 10), "left")
    window.use_mouse("mouseReleased", menu.locate(50, 10), "left")
    assert [each.y for each in gateway.list_events("mouse_up")] == [290, 310]


def test_only_consecutive_moves_are_merged(page):
    script = """return import('./pages/windows-outbox.js').then(({Outbox}) => new Promise(resolve => {
        const outbox = new Outbox(events => resolve(events.map(({x}) => x)));
        arguments[0].forEach((kind, x) => outbox.add({kind, x, window: 1})) }))"""
    kinds = ["mouse_move", "mouse_move", "mouse_down", "mouse_move", "mouse_move", "wheel", "wheel"]
    assert page.script(script, kinds) == [1, 2, 4, 5, 6]


KEYS = {
    "letter": ({"key": "a", "code": "KeyA"}, [65, "a", 0]),
    "shifted digit": ({"key": "!", "code": "Digit1", "shiftKey": True}, [49, "!", 1]),
    "German z": ({"key": "z", "code": "KeyY"}, [90, "z", 0]),
    "Enter": ({"key": "Enter", "code": "NumpadEnter"}, [10, "\n", 0]),
    "Delete": ({"key": "Delete", "code": "Delete"}, [127, "\x7f", 0]),
    "arrow": ({"key": "ArrowLeft", "code": "Numpad4"}, [37, "", 0]),
    "keypad": ({"key": "-", "code": "NumpadSubtract"}, [109, "-", 0]),
    "F10": ({"key": "F10", "code": "F10"}, [121, "", 0]),
    "Russian Ctrl+A": ({"key": "ф", "code": "KeyA", "ctrlKey": True}, [65, "\x01", 2]),
    "mnemonic": ({"key": "f", "code": "KeyF", "altKey": True}, [70, "f", 8]),
    "AltGr": ({"key": "@", "code": "KeyQ", "modifierAltGraph": True}, [81, "@", 0]),
    "AltGr as Ctrl+Alt": ({"key": "@", "code": "KeyQ", "ctrlKey": True, "altKey": True}, [81, "@", 0]),
    "Option": ({"key": "@", "code": "KeyL", "altKey": True, "apple": True}, [76, "@", 0]),
    "Command+A": ({"key": "a", "code": "KeyA", "metaKey": True, "apple": True}, [65, "\x01", 2]),
    "dead key": ({"key": "Dead", "code": "Equal"}, None),
    "input method": ({"key": "Enter", "code": "Enter", "isComposing": True}, None),
}


def test_keys_get_the_codes_characters_and_modifiers_of_java(page):
    script = """return import('./pages/windows-keys.js').then(({translateKey}) => arguments[0]
        .map(each => translateKey(new KeyboardEvent('keydown', each), Boolean(each.apple)))
        .map(found => found && [found.key, found.text, found.modifiers]))"""
    found = page.script(script, [event for event, _ in KEYS.values()])
    assert dict(zip(KEYS, found, strict=True)) == {name: key for name, (_, key) in KEYS.items()}


def test_composed_and_pasted_text_arrives_once(page, gateway):
    window = gateway.show(EDITOR)
    compose(page, "n", "に", "日本")
    pasted = "x" + "😀" * 70
    page.paste_here(f"{pasted}\r\n")
    page.paste_here("x" * 10_001)
    page.wait_for("#console", "Nothing was pasted")
    assert gateway.read_typed() == f"日本{pasted}\n"
    page.focus_editor()
    page.chord(Keys.CONTROL, "a")
    page.chord(Keys.CONTROL, "c")
    window.click(5, 5)
    for letter in "vcv":
        page.chord(Keys.CONTROL, letter)
    assert gateway.read_typed().endswith(f"{page.code()}\x03\x16"), "then the program's own copy is pasted"


def test_tab_goes_to_the_program_and_the_shown_key_leaves_the_windows(page, gateway):
    gateway.show(MAIN)
    page.press(Keys.TAB, Keys.ESCAPE)
    assert page.get("#window-note").text == "Shift+Esc leaves the windows"
    assert "Shift+Esc" in page.focused()
    ActionChains(page.chrome, duration=0).key_down(Keys.LEFT).perform()
    page.chord(Keys.SHIFT, Keys.ESCAPE)
    assert [each.key for each in gateway.list_events("key_up")] == [9, 27, 37, 16], "no key stays down"
    ActionChains(page.chrome).reset_actions()
    assert page.focused() == "Main"
    page.press(Keys.ENTER, "x")
    assert gateway.read_typed() == "\t\x1bx"
    page.chord(Keys.SHIFT, Keys.ESCAPE)
    height = page.get("#console").size["height"]
    page.press(Keys.TAB, Keys.ENTER, Keys.TAB, Keys.TAB)
    assert page.focused() == "Console"
    assert page.get("#console").size["height"] > height, "the task bar's button has enlarged it"


def test_a_trembling_finger_clicks_and_an_on_screen_keyboard_corrects_its_word(page, gateway, phone):
    window = gateway.show(MAIN)
    window.touch((100, 100), (104, 103))
    assert gateway.wait_for_event("mouse_up") == WindowEvent("mouse_up", 1, 100, 100, button=1)
    assert page.get("#window-keys").get_attribute("inputmode") == "none"
    gateway.show(EDITOR)
    assert page.get("#window-keys:focus").get_attribute("inputmode") == "text"
    compose(page, "t", "te", "teh", "the")
    page.script("document.execCommand('delete')")
    assert gateway.read_typed() == "teh\b\bhe\b"


def test_windows_are_raised_moved_and_resized_and_stay_on_the_desktop(page, gateway):
    far = Window(2, WindowKind.FRAME, "Far", -30000, 30000, 2048, 2048)
    window = gateway.show(MAIN)
    before = window.measure()
    window.drag_part(".window-title", 30, 20)
    assert gateway.wait_for_event("move") == WindowEvent("move", 1, 30, 20)
    assert window.measure()["left"] == before["left"] + 30
    window.drag_part("[data-edge=corner]", -50, 10)
    assert gateway.wait_for_event("resize") == WindowEvent("resize", 1, 350, 310)
    window.drag_part(".window-title", -800, -200)
    other = gateway.show(far, MAIN)
    page.click("Far")
    assert gateway.list_events("focus")[-1].window == far.id
    width = other.measure()["width"]
    page.click("Fill the page")
    assert other.measure()["width"] > width
    page.click("Back to the code")
    resize(page.chrome, 375, 667)
    page.until(lambda: window.is_wholly_visible() and other.is_wholly_visible(), "both windows fit")
    assert not page.overflows()


def test_a_dialog_blocks_its_owner_and_its_title_stays_text(page, gateway):
    title = "<img src=x onerror=alert(1)>"
    dialog = Window(2, WindowKind.DIALOG, title, 100, 100, 200, 100, owner=1, focused=True)
    window = gateway.show(replace(MAIN, focused=False, blocked=True), dialog)
    assert page.texts(".window-title") == ["Main", title]
    assert not page.all("#output img")
    assert page.violations() == []
    window.click(5, 5)
    page.press("x")
    ShownWindow(page, title).close()
    assert [each.window for each in gateway.list_events("mouse_down", "key_down", "close")] == [2, 2]


def test_a_program_without_swing_asks_for_no_display_and_loads_no_desktop(page):
    page.script(SOCKET)
    page.click("Run")
    (start,) = page.until(lambda: FakeGateway(page).list_received("start"), "the run starts")
    assert "display" not in start["request"]
    assert not page.script("return performance.getEntries().some(one => one.name.includes('/windows'))")


def test_key_events_have_their_locations(page, gateway):
    gateway.show(MAIN)
    press = "root.activeElement.dispatchEvent(new KeyboardEvent('keydown', arguments[0]))"
    right_shift = {"key": "Shift", "code": "ShiftRight", "location": 2}
    page.script(press, right_shift)
    page.script(press, {"key": "4", "code": "Numpad4", "location": 3})
    assert [event.location for event in gateway.list_events("key_down")] == [3, 4]


def test_a_scaled_window_is_offered_its_whole_size_on_a_laptop(page, gateway):
    resize(page.chrome, 1366, 680)
    window = gateway.show(replace(MAIN, width=800, height=600))
    assert page.get("#enlarge.primary").text == "Fill the page"
    assert page.get("#window-scale").text.startswith("Shown at")
    page.click("Fill the page")
    assert window.measure("canvas")["width"] == 800
    assert page.text("#window-scale") == ""
    assert not gateway.list_events("resize")


def test_a_maximised_frame_gets_the_room_or_on_request_its_screen(page, gateway):
    frame = replace(MAIN, width=1280, height=1024, maximized=True)

    def wait_for_size(width, height):
        wanted = WindowEvent("resize", 1, width, height)
        page.until(lambda: gateway.wait_for_event("resize") == wanted, f"there is {wanted}")

    gateway.show(frame)
    room = page.get("#window-room")
    wait_for_size(room.get_property("clientWidth"), room.get_property("clientHeight") - 30)
    page.click("Fill the page")
    wait_for_size(1280, room.get_property("clientHeight") - 30)
    page.click("Zoom out")
    wait_for_size(1280, 1024)


@pytest.mark.parametrize("cause", ["error", "second press"])
def test_a_stop_without_a_result_says_that_files_are_not_returned(page, gateway, cause):
    gateway.send({"type": "compiled", "hints": [{"message": "No sound."}]})
    page.click("Stop")
    page.script("root.querySelector('#run').dispatchEvent(new MouseEvent('click', {detail: 2}))")
    assert page.text("#verdict") == "Stopping", "a double click is one press"
    if cause == "error":
        gateway.send({"type": "error", "problem": {"status": 422, "title": "", "detail": ""}})
    else:
        page.click("Stop")
    assert page.verdict() == "Stopped"
    assert page.text("#message").startswith("No sound.\nIf the program has saved files")
