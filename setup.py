"""The build hook that bundles the web pages, and adds the examples. Metadata lives in pyproject.toml."""

import shutil
import sys
from pathlib import Path

from setuptools import setup
from setuptools.command.build_py import build_py
from setuptools.command.sdist import sdist

sys.path.insert(0, str(Path(__file__).parent))  # pip does not put the source tree on the path

from frontend.bundle import build_or_warn

_NOT_EXAMPLES = shutil.ignore_patterns(".*", "__pycache__", "*.class", "*-results", "target")
_NOT_BUNDLER = shutil.ignore_patterns(".*", "__pycache__", "node_modules", "*.ts")


class BundlingBuild(build_py):
    """The build of a wheel or of an editable installation."""

    def run(self) -> None:
        build_or_warn()
        super().run()
        # For `javacluster new examples`. The sources of the container image lack the folder.
        if not self.editable_mode and Path("examples").is_dir():
            target = Path(self.build_lib, "cluster/teaching/scoring/templates/examples")
            shutil.rmtree(target, ignore_errors=True)
            shutil.copytree("examples", target, ignore=_NOT_EXAMPLES)


class BundlingSdist(sdist):
    """The build of a source distribution: with the bundle, installing it needs no npm registry."""

    def run(self) -> None:
        build_or_warn()
        super().run()

    def make_release_tree(self, base_dir: str, files: list[str]) -> None:
        """Add the folders that the build of a wheel needs beside the packages."""
        super().make_release_tree(base_dir, files)
        for folder, ignore in (("examples", _NOT_EXAMPLES), ("frontend", _NOT_BUNDLER)):
            shutil.copytree(folder, Path(base_dir, folder), ignore=ignore, dirs_exist_ok=True)


setup(cmdclass={"build_py": BundlingBuild, "sdist": BundlingSdist})
