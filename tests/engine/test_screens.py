"""Programs in the sandbox return the pictures of their windows, however they end."""

from __future__ import annotations

import pytest
from msgspec import UNSET
from msgspec.structs import replace

from cluster.java.windows.messages import PIECE_BYTES
from cluster.java.windows.png import inflate_rows, parse_png
from cluster.limits import MIB
from cluster.wire.jobs import Options, Source, Verdict
from tests.support.engine.java_driver import JavaDriver
from tests.support.windows.screen_programs import SHOW_FRAME, create_swing_program

RED = bytes.fromhex("ff0000")
PAINT = "EventQueue.invokeAndWait(() -> frame.getRootPane().paintImmediately(0, 0, 200, 100));"


def run_with_frame(java, body="", **limits):
    (run,) = java.outcome(create_swing_program(SHOW_FRAME + body, **limits)).runs
    return run


def list_colours(run):
    """Return the top left pixel of each window."""
    return [inflate_rows(parse_png(picture.png))[1:4] for picture in run.windows]


def test_an_idle_program_ends_with_its_picture_and_is_not_cached(java):
    result = java.outcome(create_swing_program(SHOW_FRAME + "System.out.print(new Thread().getName());"))
    (run,) = result.runs
    assert run.verdict is Verdict.OK
    assert run.exit_code == 0
    assert run.stdout == b"Thread-0"
    assert run.stderr == b""
    assert run.windows[0].title == "Zoë"
    assert list_colours(run) == [RED]
    assert result.compilation.varies


def test_an_exit_keeps_its_code_and_the_picture(java):
    run = run_with_frame(java, "System.exit(7);")
    assert run.exit_code == 7
    assert list_colours(run) == [RED]


def test_an_uncaught_exception_keeps_its_verdict_and_the_picture(java):
    run = run_with_frame(java, 'throw new Error("mine");')
    assert run.verdict is Verdict.RUNTIME_ERROR
    assert run.exit_code == 1
    assert run.stderr == b'Exception in thread "main" java.lang.Error: mine\n\tat M.main(M.java:2)\n'
    assert list_colours(run) == [RED]


def test_a_stuck_event_thread_has_its_stack_and_its_picture_at_the_cpu_limit(java):
    run = run_with_frame(java, PAINT + "EventQueue.invokeLater(() -> { while (true) { } });", cpu_s=3.0)
    assert run.detail == "cpu"
    assert "AWT-EventQueue" in run.stack
    assert list_colours(run) == [RED]


@pytest.mark.lengthy
@pytest.mark.parametrize(
    "action",
    [
        'frame.getGraphics().drawString("" + System.nanoTime(), new Random().nextInt(99), 50);',
        "System.out.print(1);",
        "try { Thread.sleep(99_000); } catch (InterruptedException stop) { }",
    ],
    ids=["draws", "prints", "hangs"],
)
def test_a_program_that_is_not_still_has_its_picture_at_the_wall_limit(java, action):
    timer = f"new javax.swing.Timer(200, event -> {{ {action} }}).start();"
    run = run_with_frame(java, PAINT + timer, wall_s=5.0)
    assert run.detail == "wall"
    assert list_colours(run) == [RED]


def test_a_still_picture_that_a_timer_repaints_is_ok_at_the_wall_limit(java):
    run = run_with_frame(java, "new javax.swing.Timer(100, event -> frame.repaint()).start();", wall_s=6.0)
    assert run.verdict is Verdict.OK
    assert run.detail == "still"
    assert run.exit_code == 0
    assert run.stack is UNSET
    assert list_colours(run) == [RED]


def test_usual_fonts_have_their_kind_their_width_and_emoji(java):
    # The advances of "iW" in thousandths of the size. Consolas has those of Courier New here.
    widths = {"Arial": 1166, "Dialog": 1166, "Times New Roman": 1222, "Calibri": 1120}
    widths |= {"Courier New": 1200, "Consolas": 1200, "Arial Bold": 1222}
    body = f"""for (String name : "{",".join(widths)}".split(",")) {{
        var font = new Font(name, Font.PLAIN, 1000);
        int width = frame.getFontMetrics(font).stringWidth("iW");
        System.out.println(font.getFamily() + " " + width + " " + font.canDisplay(0x1F4A3)); }}"""
    lines = run_with_frame(java, body).stdout.decode().splitlines()
    assert lines == [f"{name} {width} true" for name, width in widths.items()]


def test_a_picture_of_many_records_arrives_under_the_lowest_limits(java):
    noise = """var image = new java.awt.image.BufferedImage(200, 100, 1); var random = new Random(1);
        image.setRGB(0, 0, 200, 100, random.ints(200 * 100).toArray(), 0, 200);
        EventQueue.invokeLater(() -> { frame.add(new JLabel(new ImageIcon(image))); frame.validate(); });"""
    run = run_with_frame(java, noise, memory_bytes=32 * MIB, processes=16, output_bytes=100, tmp_bytes=4096)
    assert run.verdict is Verdict.OK
    assert len(run.windows[0].png) > 2 * PIECE_BYTES


def test_too_many_windows_exceed_the_output_limit(java):
    run = run_with_frame(java, "for (int i = 0; i < 16; i++) new JFrame().setVisible(true);")
    assert run.verdict is Verdict.OUTPUT_LIMIT
    assert run.detail == "windows"
    assert "17 windows" in run.message


def test_a_class_of_the_program_does_not_replace_one_of_the_toolkit(java):
    program = create_swing_program(SHOW_FRAME)
    namesake = Source("javacluster/windows/Screen.java", "package javacluster.windows; class Screen { }")
    assert list_colours(java.outcome(replace(program, sources=(*program.sources, namesake))).runs[0]) == [RED]


def test_a_program_without_the_option_stays_headless(java):
    (run,) = java.outcome(replace(create_swing_program(SHOW_FRAME), options=Options())).runs
    assert b"HeadlessException" in run.stderr
    assert run.windows is UNSET


def test_a_program_without_windows_gets_no_screen_and_may_be_cached(java):
    result = java.outcome(create_swing_program("System.out.print(1);"))
    assert result.runs[0].windows is UNSET
    assert not result.compilation.varies


@pytest.mark.lengthy
def test_a_launcher_on_the_boot_class_path_has_a_screen_too(tmp_path):
    driver = JavaDriver(tmp_path, slots=1, sandbox={"mode": "none"})
    try:
        assert list_colours(run_with_frame(driver)) == [RED]
    finally:
        driver.stop()
