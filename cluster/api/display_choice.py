"""The `display` that `javacluster run` and MCP choose by themselves, and the advice that they share."""

from __future__ import annotations

import re
from collections.abc import Collection

from msgspec import UNSET
from msgspec.structs import replace

from cluster.api.schemas import RunRequest
from cluster.source.declarations import read_declarations
from cluster.wire.windows import Display

SLOW_DRAWING = (
    "an unfinished drawing needs higher limits or fewer repaints: with StdDraw, call "
    "enableDoubleBuffering() first and show() last"
)
"""Advice at the limit of CPU time. By default, StdDraw repaints its whole window for each shape."""

_PACKAGES = ("javax.sound", "java.applet")

_TOOLKITS = ("javax.swing", "java.awt", "java.desktop", "java.se;")
"""Their packages, and the modules whose import includes them."""
_OTHER_IMPORT = re.compile(r"import\s++(?>static\s++)?+(?!(?:javax?|junit|org\.junit)\.)([\w$.]{1,200}+)[*;]")
"""An import from neither the JDK nor JUnit. A gateway searches untrusted text, so this takes linear time."""
_SCREEN_CHECKS = ("HeadlessException", "isHeadless", "java.awt.headless")


def choose_display(request: RunRequest, sources: Collection[str]) -> Display:
    """Return the most that a request allows, or `NONE` if its program can't use a display."""
    if request.unit_tests or "java.awt.headless" in (request.java.properties or {}):
        return Display.NONE
    if not (request.jars or request.libraries or _may_open_windows(sources) or _may_play_sound(sources)):
        return Display.NONE
    if not (request.trace or request.tests):
        return Display.AUTO
    # Unlike `auto`, `console` would bypass a program's own fallback.
    return Display.NONE if _may_check_screen(sources) else Display.CONSOLE


def set_display(request: RunRequest, display: Display) -> RunRequest:
    """Return a request with this display. `NONE` is omitted, like every default."""
    return replace(request, display=UNSET if display is Display.NONE else display)


# Tells from Java text whether a program may play sound. A false positive is harmless.


def _may_play_sound(sources: Collection[str]) -> bool:
    """Whether sources mention one of the JDK's packages for sound."""
    return any(name in text for text in sources for name in _PACKAGES)


# Tells from Java text whether a program may use a screen. A false positive is harmless.


def _may_open_windows(sources: Collection[str]) -> bool:
    """Whether sources mention AWT or Swing, or import a library, which may draw as StdDraw does."""
    return any(_mentions(source, _TOOLKITS) for source in sources) or _imports_library(sources)


def _may_check_screen(sources: Collection[str]) -> bool:
    """Whether sources mention one of the ways to notice a missing screen."""
    return any(_mentions(source, _SCREEN_CHECKS) for source in sources)


def _mentions(source: str, names: Collection[str]) -> bool:
    return any(name in source for name in names)


def _imports_library(sources: Collection[str]) -> bool:
    imports: set[str] = set()
    for source in sources:
        imports.update(match[1] for match in _OTHER_IMPORT.finditer(source))
    if not imports:
        return False
    own_packages = {read_declarations(source).package for source in sources}
    own_prefixes = tuple(f"{package}." for package in own_packages)
    return not all(name.startswith(own_prefixes) for name in imports)
