"""The build hook that bundles the web page's libraries. Metadata and settings live in pyproject.toml."""

import sys
from pathlib import Path

from setuptools import setup
from setuptools.command.build_py import build_py
from setuptools.command.sdist import sdist

sys.path.insert(0, str(Path(__file__).parent))  # pip does not put the source tree on the path

from frontend.bundle import build_or_warn


class BundlingBuild(build_py):
    """The build of a wheel or of an editable installation."""

    def run(self) -> None:
        build_or_warn()
        super().run()


class BundlingSdist(sdist):
    """The build of a source distribution: with the bundle, installing it needs no npm registry."""

    def run(self) -> None:
        build_or_warn()
        super().run()


setup(cmdclass={"build_py": BundlingBuild, "sdist": BundlingSdist})
