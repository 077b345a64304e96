"""The libraries that some tests need, from the distribution's packages."""

from __future__ import annotations

from pathlib import Path

import pytest

JARS = Path("/usr/share/java")
PACKAGES = {
    "junit4.jar": "junit4",
    "junit-jupiter-api.jar": "junit5",
    "assertj-core.jar": "libassertj-core-java",
    "mockito-core.jar": "libmockito-java",
    "javatuples.jar": "libjavatuples-java",
    "gson.jar": "libgoogle-gson-java",
}

missing = [package for jar, package in PACKAGES.items() if not (JARS / jar).exists()]

needs_libraries = pytest.mark.skipif(
    bool(missing),
    reason=f"needs libraries: apt-get install {' '.join(missing)}",
)
