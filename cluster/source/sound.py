"""Tells from Java text whether a program may play sound. A false positive is harmless."""

from __future__ import annotations

from collections.abc import Collection

_PACKAGES = ("javax.sound", "java.applet")


def may_play_sound(sources: Collection[str]) -> bool:
    """Whether sources mention one of the JDK's packages for sound."""
    return any(name in text for text in sources for name in _PACKAGES)
