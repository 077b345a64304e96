"""The `display` that `javacluster run` and MCP choose by themselves, and the advice that they share."""

from __future__ import annotations

from collections.abc import Collection

from msgspec import UNSET
from msgspec.structs import replace

from cluster.api.schemas import RunRequest
from cluster.source.sound import may_play_sound
from cluster.source.windows import may_check_screen, may_open_windows
from cluster.wire.windows import Display

SLOW_DRAWING = (
    "an unfinished drawing needs higher limits or fewer repaints: with StdDraw, call "
    "enableDoubleBuffering() first and show() last"
)
"""Advice at the limit of CPU time. By default, StdDraw repaints its whole window for each shape."""


def choose_display(request: RunRequest, sources: Collection[str]) -> Display:
    """Return the most that a request allows, or `NONE` if its program can't use a display."""
    if request.unit_tests or "java.awt.headless" in (request.java.properties or {}):
        return Display.NONE
    if not (request.jars or request.libraries or may_open_windows(sources) or may_play_sound(sources)):
        return Display.NONE
    if not (request.trace or request.tests):
        return Display.AUTO
    # Unlike `auto`, `console` would bypass a program's own fallback.
    return Display.NONE if may_check_screen(sources) else Display.CONSOLE


def set_display(request: RunRequest, display: Display) -> RunRequest:
    """Return a request with this display. `NONE` is omitted, like every default."""
    return replace(request, display=UNSET if display is Display.NONE else display)
