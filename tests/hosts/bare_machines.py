"""Bare machines on which an ordinary user with sudo types the commands of a page."""

from __future__ import annotations

import io
import subprocess
import sys
import tarfile
from pathlib import Path

from tests.hosts.fleet import PLAYBOOK_S, ROOT
from tests.hosts.vagrant import name_container

USER = "vagrant"
_PLATFORMS = ("manylinux_2_34", "manylinux_2_31", "manylinux_2_28", "manylinux_2_17", "manylinux2014")


class Machine:
    """An LXC machine of `tests/hosts/run`."""

    def __init__(self, name: str) -> None:
        self.name = name

    def run(self, script: str, stdin: bytes = b"") -> str:
        """Run commands in a new login shell, and return their output. The first failure fails the test."""
        attach = ["lxc-attach", "--clear-env", "--name", name_container(self.name), "--"]
        login = ["/usr/sbin/runuser", "--login", USER, "--command", f"set -e -o pipefail\n{script}"]
        done = subprocess.run(
            attach + login, input=stdin, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=PLAYBOOK_S
        )
        output = done.stdout.decode(errors="replace")
        print(f"{self.name}$ {script}\n{output[-3000:]}")
        assert done.returncode == 0, output[-3000:]
        return output

    def receive(self, files: list[Path], directory: str = ".") -> None:
        """Copy files into a folder of the user's home directory."""
        archive = io.BytesIO()
        with tarfile.open(fileobj=archive, mode="w") as tar:
            for file in files:
                tar.add(file, file.name)
        self.run(f"mkdir -p {directory}; tar -x -C {directory}", archive.getvalue())

    def receive_wheel(self, wheel: Path) -> None:
        """Copy a wheel, and its dependencies in place of a package index, which machines may not reach."""
        query = "import platform, sys; print('%d.%d' % sys.version_info[:2], platform.machine())"
        python, processor = self.run(f'python3 -c "{query}"').split()
        folder = wheel.parent / f"dependencies-{python}"
        if not folder.exists():
            platforms = [f"--platform={each}_{processor}" for each in _PLATFORMS]
            target = [f"--python-version={python}", "--only-binary=:all:", *platforms]
            _run_pip(
                "download", f"--dest={folder}", "--constraint=scripts/constraints.txt", *target, str(wheel)
            )
            (folder / wheel.name).unlink(missing_ok=True)
        self.receive([*folder.iterdir()], ".index")
        settings = f"[install]\nno-index = true\nfind-links = /home/{USER}/.index\n"
        self.run("sudo tee /etc/pip.conf", settings.encode())
        self.receive([wheel])


def build_wheel(folder: Path, source: Path = ROOT) -> Path:
    """Return a wheel of a source tree."""
    _run_pip("wheel", "--no-deps", f"--wheel-dir={folder}", str(source))
    (wheel,) = folder.glob("javacluster-*.whl")
    return wheel


def _run_pip(*arguments: str) -> None:
    subprocess.run([sys.executable, "-m", "pip", "--quiet", *arguments], cwd=ROOT, check=True)
