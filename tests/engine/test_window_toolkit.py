"""The AWT toolkit of `harness/windows`, with the programs of `window_programs`. Most tests share one JVM."""

import re
from functools import partial
from pathlib import Path

import pytest

from cluster.java.jdk.discover import newest_by_release
from cluster.java.jdk.find import find
from cluster.java.windows import messages
from cluster.wire import windows as wire
from cluster.wire.runtimes import feature_release
from cluster.wire.windows import EventKind, WindowKind
from tests.support.engine.further_jdk import list_jdk_homes
from tests.support.windows.bitmaps import decode_png
from tests.support.windows.toolkit_client import TOOLKIT, ToolkitClient, compile_programs

pytestmark = pytest.mark.xdist_group("window_toolkit")

OWN = find("")
DEFAULT = feature_release(OWN.version)
HOMES = newest_by_release(list_jdk_homes()) | {DEFAULT: OWN.home}
RELEASES = [pytest.param(each, marks=() if each == DEFAULT else pytest.mark.lengthy) for each in HOMES]
RED = "ff0000"
GREEN = "00ff00"
BLUE = "0000ff"
SHIFT = 1
CTRL = 2
ALT = 8
VK_DOWN = 40
TEXT_CURSOR = 2


@pytest.fixture(scope="module", params=RELEASES)
def command(request, tmp_path_factory):
    return compile_programs(Path(HOMES[request.param]), tmp_path_factory.mktemp("classes"))


@pytest.fixture(scope="module")
def scenes(command, tmp_path_factory):
    with ToolkitClient(command, tmp_path_factory.mktemp("scenes"), "Scenes", live=True) as client:
        yield client


@pytest.fixture
def screen(scenes):
    earlier_errors = scenes.read_errors()
    yield scenes
    scenes.call("reset")
    scenes.expect_windows(0)
    scenes.lines.clear()
    assert scenes.read_errors() == earlier_errors


@pytest.fixture
def start_still(command, tmp_path):
    return partial(ToolkitClient, command, tmp_path, "Stills", live=False)


def test_limits_equal_those_of_the_wire():
    limits = re.findall(r"int (\w+) = ([\d_]+);", (TOOLKIT / "Limits.java").read_text())
    assert limits
    for name, value in limits:
        assert int(value) == getattr(wire, name), name


def test_mouse_events_reach_a_component_in_its_coordinates(screen):
    screen.open("mouse")
    screen.send(EventKind.MOUSE_MOVE, x=5, y=110)
    screen.click(5, 110, count=2)
    screen.drag(5, [110, 150])
    screen.send(EventKind.WHEEL, x=5, y=150, count=-2)
    screen.send(EventKind.MOUSE_LEAVE)
    screen.expect("MOUSE_EXITED 5 50 0")
    assert screen.lines[:-1] == [
        "MOUSE_ENTERED 5 10 0",
        "MOUSE_MOVED 5 10 0",
        "MOUSE_PRESSED 5 10 2",
        "MOUSE_RELEASED 5 10 2",
        "MOUSE_CLICKED 5 10 2",
        "MOUSE_PRESSED 5 10 1",
        "MOUSE_DRAGGED 5 50 0",
        "MOUSE_RELEASED 5 50 1",
        "MOUSE_WHEEL 5 50 0",
        "notches -2",
    ]


def test_frame_without_components_gets_the_keys(screen):
    screen.open("keys")
    screen.press(VK_DOWN, modifiers=SHIFT)
    screen.expect("shift released DOWN")
    screen.expect("location 1")
    screen.press(VK_DOWN, location=4)
    screen.expect("location 4")


def test_tab_and_clipboard_work_within_a_burst_of_keys(screen):
    screen.open("fields")
    screen.type("abx\bc")
    screen.type("ac", CTRL)
    screen.type("\t")
    screen.type("vv", CTRL)
    screen.send(EventKind.TEXT, text="é😀")
    screen.type("\n")
    screen.expect("second abcabcé😀")


def test_text_area_takes_pasted_lines_and_does_not_blink(screen):
    screen.open("area")
    screen.send(EventKind.TEXT, text="a\nb")
    screen.click(50, 150)
    screen.expect("[a, b] blinks 0")


def test_window_reports_its_cursor_and_text_input(screen):
    screen.open("area")
    screen.send(EventKind.MOUSE_MOVE, x=50, y=50)
    screen.wait(lambda: screen.windows[0].cursor == TEXT_CURSOR and screen.windows[0].text_input)
    screen.click(50, 150)
    screen.wait(lambda: screen.windows[0].cursor == 0 and not screen.windows[0].text_input)


def test_long_menu_is_a_popup_of_its_frame(screen):
    screen.open("menu")
    screen.click(10, 10)
    screen.expect_windows(2)
    assert screen.windows[1].kind == WindowKind.POPUP
    assert screen.windows[1].owner == screen.windows[0].id
    screen.click(10, 10)
    screen.expect("item 0")
    screen.expect_windows(1)


def test_menu_works_by_keyboard(screen):
    screen.open("menu")
    screen.type("f", ALT)
    screen.expect_windows(2)
    screen.press(VK_DOWN)
    screen.type("\n")
    screen.wait(lambda: screen.lines)
    assert screen.lines[0].startswith("item")


def test_click_on_the_title_bar_closes_a_menu(screen):
    screen.open("menu")
    screen.click(10, 10)
    screen.expect_windows(2)
    screen.send(EventKind.FOCUS, screen.windows[0])
    screen.expect_windows(1)


@pytest.mark.parametrize("scene", ["combo", "nimbus"])
def test_combo_box_selects_the_clicked_item(screen, scene):
    screen.open(scene)
    screen.click(50, 50)
    screen.expect_windows(2)
    middle = screen.windows[1].height // 2
    screen.send(EventKind.MOUSE_MOVE, x=20, y=middle)
    screen.click(20, middle)
    screen.expect("two")


def test_tooltip_appears_and_leaves_the_focus_alone(screen):
    screen.open("combo")
    screen.send(EventKind.MOUSE_MOVE, x=50, y=50)
    screen.expect_windows(2)
    assert screen.windows[0].focused


def test_modal_dialog_blocks_its_frame_and_returns_the_focus(screen):
    screen.open("question")
    screen.click(50, 50)
    screen.wait(lambda: screen.windows[-1].text_input)
    assert screen.windows[0].blocked
    screen.click(50, 50, screen.windows[0])
    screen.send(EventKind.CLOSE, screen.windows[0])
    screen.type("ada\n")
    screen.expect("answer ada")
    screen.wait(lambda: len(screen.windows) == 1 and screen.windows[0].focused)
    screen.type(" ")
    screen.expect_windows(2)
    screen.send(EventKind.CLOSE)
    screen.expect("answer null")


@pytest.mark.parametrize(
    ("scene", "keys", "choice"),
    [("fileChooser", "notes\n", "0 notes"), ("colorChooser", "\n", "java.awt.Color[r=255,g=0,b=0]")],
)
def test_chooser_returns_the_choice(screen, scene, keys, choice):
    screen.open(scene)
    screen.click(50, 50)
    screen.expect_windows(2)
    screen.type(keys)
    screen.expect(choice)


def test_file_dialog_returns_the_choice_and_then_nothing_when_it_is_closed(screen):
    screen.open("fileDialog")
    screen.click(50, 50)
    screen.wait(lambda: screen.windows[-1].text_input)
    assert screen.windows[-1].title == "Save"
    assert screen.windows[0].blocked
    screen.type("notes\n")
    screen.expect("/usr/ notes 1")
    screen.expect_windows(1)
    screen.click(50, 50)
    screen.wait(lambda: screen.windows[-1].text_input)
    screen.send(EventKind.CLOSE)
    screen.expect("null null 0")


def test_shaped_and_transparent_window_is_a_rectangle_in_front_of_grey(screen):
    screen.open("transparent")
    screen.wait(lambda: screen.get_color(0, 0) == "a0a0a0")
    screen.call("tint")
    screen.wait(lambda: screen.get_color(0, 0) == "b38080")


def test_double_click_edits_a_table_cell(screen):
    screen.open("table")
    screen.click(150, 150)
    screen.click(150, 150, count=2)
    screen.type("42\n")
    screen.expect("cell 42")


def test_list_item_can_be_dropped_into_a_field_twice(screen):
    screen.open("drag")
    screen.drag(20, [8, 30, 60, 140, 150])
    screen.drag(180, [8, 30, 60, 140, 150])
    screen.click(180, 150)
    screen.type("\n")
    screen.expect("field draggeddragged")


def test_click_raises_a_window_and_closing_it_focuses_the_next(screen):
    screen.open("twoWindows")
    screen.expect_windows(2)
    back = screen.windows[0]
    screen.click(50, 50, back)
    screen.type("a\n")
    screen.expect("back a")
    screen.wait(lambda: screen.windows[-1].id == back.id)
    screen.send(EventKind.CLOSE)
    screen.expect_windows(1)
    screen.type("b\n")
    screen.expect("front b")


def test_moving_resizing_and_maximizing_reach_the_listeners(screen):
    screen.open("twoWindows")
    screen.expect_windows(2)
    screen.send(EventKind.MOVE, x=77, y=5)
    screen.expect("at 77")
    screen.send(EventKind.RESIZE, x=333, y=100)
    screen.expect("width 333")
    screen.call("maximize")
    screen.expect("state 6")
    screen.wait(lambda: screen.windows[-1].width == wire.SCREEN_WIDTH)


def test_frame_stays_maximized_until_the_program_chooses_a_size(screen):
    screen.open("keys")
    assert not screen.windows[0].maximized
    screen.call("maximize")
    screen.wait(lambda: screen.windows[0].maximized)
    screen.send(EventKind.RESIZE, x=700, y=300)
    screen.wait(lambda: screen.windows[0].width == 700 and screen.windows[0].maximized)
    screen.call("oversize")
    screen.wait(lambda: not screen.windows[0].maximized)


def test_bounds_and_title_are_clamped(screen):
    screen.open("keys")
    screen.call("oversize")
    screen.wait(lambda: screen.windows[0].width == wire.SIDE_MAX)
    assert screen.windows[0].x == wire.COORDINATE_MAX
    assert screen.windows[0].title == "😀" * wire.TITLE_MAX


def test_packed_frame_takes_the_size_of_its_canvas(screen):
    screen.open("packInMain")
    assert screen.windows[0].width == 120


def open_canvas(screen):
    screen.open("awt")
    screen.wait(lambda: screen.get_color(0, 99) == BLUE and screen.get_color(0, 100) == RED)


def test_canvas_in_a_panel_gets_the_keys_after_a_click(screen):
    open_canvas(screen)
    screen.click(50, 150)
    screen.type("k")
    screen.expect("typed k")


def test_retained_graphics_outlives_a_resize_and_sends_only_its_rectangle(screen):
    open_canvas(screen)
    screen.call("retain")
    screen.send(EventKind.RESIZE, x=300, y=200)
    screen.wait(lambda: screen.get_color(299, 199) == RED)
    screen.call("drawInMain")
    screen.wait(lambda: screen.get_color(10, 120) == GREEN)
    assert decode_png(screen.frames[-1].patches[0].png).size == (3, 4)


def test_buffer_strategy_shows_only_whole_buffers(screen):
    open_canvas(screen)
    screen.frames.clear()
    screen.call("flipInMain")
    screen.wait(lambda: screen.get_color(0, 100) == GREEN)
    for patch in (patch for frame in screen.frames for patch in frame.patches):
        rows = decode_png(patch.png).rows
        assert rows == rows[:1] * 100


def test_volatile_images_and_icons_are_drawn(screen):
    screen.open("images")
    screen.wait(lambda: screen.get_color(100, 100) == GREEN)


def test_component_added_just_after_set_visible_appears_with_the_focus(screen):
    screen.open("addLateInMain")
    screen.wait(lambda: screen.windows[0].text_input)
    screen.wait(lambda: screen.get_color(100, 100) == GREEN)


def test_system_tray_is_reported_as_missing(screen):
    screen.call("askForTray")
    assert screen.lines == ["tray false"]


def test_native_widgets_name_their_replacement(screen):
    screen.open("widgets")
    assert screen.lines[0].endswith("Use javax.swing.JButton.")
    assert all("is a native widget" in line for line in screen.lines)


def test_changes_accumulate_until_there_is_a_credit(screen):
    open_canvas(screen)
    screen.grants_frames = False
    screen.frames.clear()
    screen.write(messages.REQUEST_FULL_FRAME)
    screen.wait(lambda: screen.frames)
    screen.call("flipInMain")
    assert len(screen.frames) == 1
    screen.grants_frames = True
    screen.write(messages.GRANT_FRAME)
    screen.wait(lambda: screen.get_color(0, 100) == GREEN)
    assert any(frame.full for frame in screen.frames)


def test_the_library_for_x_servers_is_not_loaded(screen):
    screen.open("fields")
    libraries = Path(f"/proc/{screen.process.pid}/maps").read_text()
    assert "libawt_headless" in libraries
    assert "libawt_xawt" not in libraries


def test_jvm_outlives_main_and_exits_with_its_last_window(command, tmp_path):
    with ToolkitClient(command, tmp_path, "Scenes", live=True) as client:
        client.open("fields")
        client.process.stdin.close()
        client.type("a\n")
        client.expect("first a")
        client.send(EventKind.CLOSE)
        assert client.wait_for_exit() == 0


def test_program_is_idle_only_after_its_threads_and_timers(start_still):
    with start_still("relay") as client:
        assert client.wait_for_exit() == 0
        assert [notice.kind for notice in client.notices] == [messages.MessageKind.IDLE]
        assert [window.kind for window in client.windows] == [WindowKind.FRAME, WindowKind.DIALOG]
        assert client.get_color(5, 5) == GREEN


def test_exit_sends_the_last_picture(start_still):
    with start_still("exit") as client:
        assert client.wait_for_exit() == 3
        assert not client.notices
        assert client.get_color(5, 5) == GREEN


def test_picture_is_sent_while_the_event_thread_is_stuck(start_still):
    with start_still("stuck") as client:
        client.expect("stuck")
        client.write(messages.REQUEST_PICTURES)
        client.expect_windows(1)
        assert client.get_color(5, 5) == GREEN


def test_too_many_windows_are_reported(start_still):
    with start_still("crowd") as client:
        client.wait(lambda: client.notices)
        assert "17 windows" in messages.decode_limit(client.notices[0].payload)
