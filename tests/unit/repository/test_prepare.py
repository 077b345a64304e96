"""Messages of `make` on machines that lack something, for users who are not root."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest

from tests.support.bubblewrap import FORBIDDEN, stand_in

PREPARE = Path(__file__).parents[3] / "scripts" / "prepare"
RELEASES = {
    "jammy": "ID=ubuntu\nID_LIKE=debian\n",
    "rocky": 'ID="rocky"\nID_LIKE="rhel centos fedora"\n',
    "fedora": "ID=fedora\n",
    "leap": 'ID="opensuse-leap"\nID_LIKE="suse opensuse"\n',
    "arch": "ID=arch\n",
    "alpine": "ID=alpine\n",
    "other": "ID=other\n",
}


def prepared(directory: Path, release: str, *arguments: str, **programs: str) -> tuple[int, str]:
    """Run the script with these programs in place of the machine's own; return its status and last line."""
    for name, script in {"id": "echo 1000", "apt-cache": "exit 0", **programs}.items():
        (directory / name).write_text(f"#!/bin/sh\n{script}\n")
        (directory / name).chmod(0o755)
    (directory / "os-release").write_text(RELEASES[release])
    (directory / "restriction").write_text("1\n")
    environment = {
        "PATH": f"{directory}:{os.defpath}",
        "OS_RELEASE": str(directory / "os-release"),
        "USERNS_RESTRICTION": str(directory / "restriction"),
        "LIBRARY_JARS": str(directory / "jars"),
    }
    environment |= {"JAVA_HOME": str(directory / "home")} if (directory / "home").exists() else {}
    done = subprocess.run([PREPARE, *arguments], env=environment, capture_output=True, text=True, check=False)
    return done.returncode, (done.stdout + done.stderr).strip().rpartition("\n")[2].strip()


@pytest.mark.parametrize(
    ("release", "says"),
    [
        ("jammy", "sudo apt-get install -y --no-install-recommends openjdk-17-jdk-headless bubblewrap lib"),
        ("rocky", "sudo dnf install -y java-21-openjdk-devel bubblewrap libseccomp "),
        ("fedora", "sudo dnf install -y java-latest-openjdk-devel bubblewrap libseccomp "),
        ("leap", "sudo zypper install -y java-21-openjdk-devel bubblewrap libseccomp2 "),
        ("arch", "sudo pacman -S --needed jdk-openjdk bubblewrap libseccomp "),
        ("other", "missing: a JDK (17 or newer) or bubblewrap. Install it from your distribution."),
        ("alpine", "Alpine Linux is not supported"),
    ],
)
def test_the_command_for_a_missing_jdk_is_that_of_the_distribution(
    tmp_path: Path, release: str, says: str
) -> None:
    status, said = prepared(tmp_path, release, "system", javac="echo javac 11.0.2")
    assert status == 69
    assert said.startswith(says)


def test_a_jdk_that_java_home_names_counts(tmp_path: Path) -> None:
    javac = tmp_path / "home" / "bin" / "javac"
    javac.parent.mkdir(parents=True)
    javac.write_text("#!/bin/sh\necho javac 21.0.1\n")
    javac.chmod(0o755)
    assert prepared(tmp_path, "jammy", "system", javac="exit 1", bwrap="exit 0") == (0, "")


def test_ubuntu_24_04_is_asked_to_permit_bubblewrap_alone(tmp_path: Path) -> None:
    refused = FORBIDDEN | {"--unshare-user": FORBIDDEN["--unshare-all"]}
    stand_in(tmp_path, refused)
    status, said = prepared(tmp_path, "jammy", "system", javac="echo javac 21")
    assert status == 69
    assert said.startswith("sudo sh -c 'install -m 644 ")
    profile = Path(said.split('"')[1])
    assert "profile bwrap /usr/bin/bwrap" in profile.read_text()


@pytest.mark.parametrize(
    ("release", "says"),
    [
        ("jammy", "sudo apt-get install -y --no-install-recommends python3.11 python3.11-venv"),
        ("rocky", "sudo dnf install -y python3.11"),
        ("leap", "sudo zypper install -y python311"),
    ],
)
def test_the_python_that_is_new_enough_has_a_package_of_its_own(
    tmp_path: Path, release: str, says: str
) -> None:
    assert prepared(tmp_path, release, "python", "venv", "old", "none", old="exit 1") == (69, says)


def test_the_first_python_that_is_new_enough_is_taken(tmp_path: Path) -> None:
    new = 'case "$*" in *venv*) echo "$*" ;; esac'
    names = ("old", "new", "newer")
    said = prepared(tmp_path, "jammy", "python", "venv", *names, old="exit 1", new=new, newer="exit 1")
    assert said == (0, "-m venv venv")
    assert prepared(tmp_path, "jammy", "python", "venv", "old")[1].endswith("3.11 or newer, which old is not")


def test_a_venv_module_that_is_missing_is_that_of_this_python(tmp_path: Path) -> None:
    bare = 'case "$*" in *ensurepip*) exit 1 ;; esac'
    said = prepared(tmp_path, "jammy", "python", "venv", "python3.12", **{"python3.12": bare})
    assert said == (69, "sudo apt-get install -y --no-install-recommends python3.12-venv")


LIBRARIES = "libassertj-core-java libhamcrest-java libmockito-java libjavatuples-java libgoogle-gson-java"


def test_root_gets_the_libraries_that_are_missing(tmp_path: Path) -> None:
    (tmp_path / "jars").mkdir()
    (tmp_path / "jars" / "junit4.jar").touch()
    there = {"javac": "echo javac 21", "bwrap": "exit 0", "setpriv": "exit 0"}
    apt = 'case "$*" in *install*) echo "$*" ;; esac'
    said = prepared(tmp_path, "jammy", "system", **there, id="echo 0", **{"apt-get": apt})
    assert said[0] == 0
    assert said[1].endswith(f"install -y --no-install-recommends junit5 {LIBRARIES}")


def test_a_machine_that_cant_have_the_libraries_does_without(tmp_path: Path) -> None:
    there = {"javac": "echo javac 21", "bwrap": "exit 0", "setpriv": "exit 0"}
    status, said = prepared(tmp_path, "jammy", "system", **there, id="echo 0", **{"apt-get": "exit 100"})
    assert (status, said) == (0, f"going on without junit4 junit5 {LIBRARIES}")
