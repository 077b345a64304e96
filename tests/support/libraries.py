"""The libraries that some tests need, from the distribution's packages."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

REQUIRED = "JAVACLUSTER_LIBRARIES"
"""Environment variable that makes missing libraries a failure instead of a reason to skip, as in CI."""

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
    bool(missing) and not os.environ.get(REQUIRED),
    reason=f"needs libraries: apt-get install {' '.join(missing)}",
)
