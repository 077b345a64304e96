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

_TOOLKITS = ("javax.swing", "java.awt", "java.desktop", "java.se;", "javax.sound", "java.applet")
"""The packages for windows and sound, and the modules that include them. A false positive is harmless."""
_OTHER_IMPORT = re.compile(r"import\s++(?>static\s++)?+(?!(?:javax?|junit|org\.junit)\.)([\w$.]{1,200}+)[*;]")
"""An import from neither the JDK nor JUnit. A gateway searches untrusted text, so this takes linear time."""
_SCREEN_CHECKS = ("HeadlessException", "isHeadless", "java.awt.headless")


def choose_display(request: RunRequest, sources: Collection[str]) -> Display:
    """Return the most that a request allows, or `NONE` if its program can't use a display."""
    if request.unit_tests or "java.awt.headless" in (request.java.properties or {}):
        return Display.NONE
    if not (request.jars or request.libraries or _mentions(sources, _TOOLKITS) or _imports_library(sources)):
        return Display.NONE
    if not (request.trace or request.tests):
        return Display.AUTO
    # Unlike `auto`, `console` would bypass a program's own fallback.
    return Display.NONE if _mentions(sources, _SCREEN_CHECKS) else Display.CONSOLE


def set_display(request: RunRequest, display: Display) -> RunRequest:
    """Return a request with this display. `NONE` is omitted, like every default."""
    return replace(request, display=UNSET if display is Display.NONE else display)


def _mentions(sources: Collection[str], names: Collection[str]) -> bool:
    return any(name in source for source in sources for name in names)


def _imports_library(sources: Collection[str]) -> bool:
    """Whether sources import a library, which may draw as StdDraw does."""
    imports = {match[1] for source in sources for match in _OTHER_IMPORT.finditer(source)}
    if not imports:
        return False
    own_packages = {read_declarations(source).package for source in sources}
    own_prefixes = tuple(f"{package}." for package in own_packages)
    return not all(name.startswith(own_prefixes) for name in imports)
