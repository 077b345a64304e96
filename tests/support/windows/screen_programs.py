"""Programs with a window, for real JVMs."""

from __future__ import annotations

from typing import Any

from msgspec.structs import replace

from cluster.wire.jobs import Options, Program
from cluster.wire.windows import Display
from tests.support.engine.java_driver import main_class, program

SHOW_FRAME = """JFrame frame = new JFrame("Zoë"); frame.getContentPane().setBackground(Color.RED);
    frame.setSize(200, 100); frame.setVisible(true);"""


def create_swing_program(body: str, members: str = "", *, live: bool = False, **limits: Any) -> Program:
    source = "import java.awt.*; import javax.swing.*; " + main_class(body, members)
    options = Options(display=Display.WINDOWS, live_windows=live)
    return replace(program(source, **{"cpu_s": 5.0, **limits}), options=options)
