"""Lists the JDKs in standard locations. It reads their `release` files only, and starts no process."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable
from pathlib import Path

from cluster.wire.runtimes import feature_release, parse_version

JAVA_MIN = 17

SYSTEM_DIRECTORIES = ("/usr/lib/jvm", "/usr/lib64/jvm", "/usr/java", "/opt/java", "/opt")
USER_DIRECTORIES = (
    "~/.jdks",  # IntelliJ IDEA, and `javacluster install-jdk`
    "~/.sdkman/candidates/java",
    "~/.asdf/installs/java",
    "~/.local/share/mise/installs/java",
    "~/.gradle/jdks",
)


def read_version(home: Path) -> str:
    """Return the version of the JDK in `home`; empty if there is none, or it is too old or not HotSpot."""
    try:
        if not all((home / name).is_file() for name in ("bin/java", "bin/javac", "lib/modules", "release")):
            return ""
        text = (home / "release").read_text(encoding="utf-8", errors="replace")
    except OSError:
        return ""
    found = re.search(r'^JAVA_VERSION="([0-9][\w.+-]{0,40})"', text, re.MULTILINE)
    unsupported = re.search(r'^(LIBC="musl|JVM_VARIANT="openj9)', text, re.MULTILINE | re.IGNORECASE)
    return found[1] if found and not unsupported and feature_release(found[1]) >= JAVA_MIN else ""


def list_standard_homes() -> list[Path]:
    """Return the entries of the standard directories, which need not be JDKs."""
    homes: list[Path] = []
    for name in (*SYSTEM_DIRECTORIES, *USER_DIRECTORIES):
        try:
            entries = sorted(Path(os.path.expanduser(name)).iterdir())
        except OSError:
            continue
        homes += [entry for entry in entries if not entry.name.startswith(".")]  # hidden: being unpacked
    return homes


def newest_by_release(homes: Iterable[Path]) -> dict[int, Path]:
    """Return the newest JDK of each feature release; of equal versions, the first."""
    found = [(version, home.resolve()) for home in homes if (version := read_version(home))]
    newest: dict[int, Path] = {}
    for version, home in sorted(found, key=lambda pair: parse_version(pair[0]), reverse=True):
        newest.setdefault(feature_release(version), home)
    return newest
