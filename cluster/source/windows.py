"""Tells from Java text whether a program may use a screen. A false positive is harmless."""

from __future__ import annotations

import re
from collections.abc import Collection

from cluster.source.declarations import read_declarations

_TOOLKITS = ("javax.swing", "java.awt", "java.desktop", "java.se;")
"""Their packages, and the modules whose import includes them."""
_OTHER_IMPORT = re.compile(r"import\s++(?>static\s++)?+(?!(?:javax?|junit|org\.junit)\.)([\w$.]{1,200}+)[*;]")
"""An import from neither the JDK nor JUnit. A gateway searches untrusted text, so this takes linear time."""
_SCREEN_CHECKS = ("HeadlessException", "isHeadless", "java.awt.headless")


def may_open_windows(sources: Collection[str]) -> bool:
    """Whether sources mention AWT or Swing, or import a library, which may draw as StdDraw does."""
    return any(_mentions(source, _TOOLKITS) for source in sources) or _imports_library(sources)


def may_check_screen(sources: Collection[str]) -> bool:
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
