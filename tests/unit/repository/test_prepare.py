"""What `make` installs or advises on machines that lack something."""

from __future__ import annotations

import os
import shutil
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
TOOLS = ("basename", "cat", "dirname", "grep", "mktemp", "realpath", "rm", "sed")
MACHINE = {"id": "echo 1000", "apt-cache": "exit 0", "dpkg-query": "exit 1", "apt-get": "exit 100"}


def prepared(directory: Path, release: str, *arguments: str, **programs: str) -> tuple[int, str]:
    """Return the script's status and last line."""
    status, lines = prepare(directory, release, *arguments, **programs)
    return status, lines[-1].strip() if lines else ""


def prepare(directory: Path, release: str, *arguments: str, **programs: str) -> tuple[int, list[str]]:
    """Run the script with these programs in place of the machine's own; return its status and lines."""
    for name, script in {**MACHINE, **programs}.items():
        (directory / name).write_text(f"#!/bin/sh\n{script}\n")
        (directory / name).chmod(0o755)
    (directory / "os-release").write_text(RELEASES[release])
    (directory / "restriction").write_text("1\n")
    for name in TOOLS:
        if not (directory / name).exists():
            (directory / name).symlink_to(shutil.which(name, path=os.defpath))
    environment = {
        "PATH": str(directory),
        "OS_RELEASE": str(directory / "os-release"),
        "USERNS_RESTRICTION": str(directory / "restriction"),
        "LIBRARY_JARS": str(directory / "jars"),
    }
    environment |= {"JAVA_HOME": str(directory / "home")} if (directory / "home").exists() else {}
    done = subprocess.run([PREPARE, *arguments], env=environment, capture_output=True, text=True, check=False)
    return done.returncode, (done.stdout + done.stderr).splitlines()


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
INSTALL = "install -y --no-install-recommends"


def root_with(directory: Path, installed: str = "", status: int = 0) -> dict[str, str]:
    """Return the programs of root on a machine with these packages, whose apt logs its calls."""
    return {
        "id": "echo 0",
        "dpkg-query": f'case " {installed} " in *" $4 "*) echo installed ;; *) echo config-files ;; esac',
        "apt-get": f'shift 5; echo "$*" >>{directory}/calls; echo Reading; echo Note >&2; exit {status}',
    }


def apt_calls(directory: Path) -> list[str]:
    return (directory / "calls").read_text().splitlines() if (directory / "calls").exists() else []


def test_system_installs_bubblewrap_without_upgrading_the_jdk(tmp_path: Path) -> None:
    root = root_with(tmp_path, f"libseccomp2 ca-certificates junit4 junit5 {LIBRARIES}")
    said = prepare(tmp_path, "jammy", "system", javac="echo javac 17.0.15", setpriv="exit 0", **root)
    assert said == (0, ["updating the package lists", "installing bubblewrap"])
    assert apt_calls(tmp_path) == ["update", f"{INSTALL} bubblewrap"]


def test_packages_installs_only_what_is_missing(tmp_path: Path) -> None:
    needs = ("lxc", "ip:iproute2", "nft:nftables", "xorriso")
    assert prepare(tmp_path, "jammy", "packages", *needs, ip="", **root_with(tmp_path, "lxc"))[0] == 0
    assert apt_calls(tmp_path) == ["update", f"{INSTALL} nftables xorriso"]


def test_packages_does_not_call_apt_if_nothing_is_missing(tmp_path: Path) -> None:
    assert prepare(tmp_path, "jammy", "packages", "lxc", **root_with(tmp_path, "lxc")) == (0, [])
    assert apt_calls(tmp_path) == []


def test_packages_shows_the_output_and_status_of_a_failed_apt(tmp_path: Path) -> None:
    said = prepare(tmp_path, "jammy", "packages", "lxc", **root_with(tmp_path, status=100))
    assert said == (100, ["updating the package lists", "Reading", "Note"])


@pytest.mark.parametrize(
    ("release", "says"),
    [
        ("jammy", f"sudo apt-get {INSTALL} checkstyle shellcheck"),
        ("fedora", "missing: checkstyle shellcheck (Debian's names). Install them from your distribution."),
    ],
)
def test_linters_names_the_missing_packages(tmp_path: Path, release: str, says: str) -> None:
    assert prepared(tmp_path, release, "linters", javac="echo javac 21") == (69, says)


def test_makefile_and_ci_install_packages_only_through_prepare() -> None:
    for name in ("Makefile", ".ci/run"):
        assert "apt-get" not in (PREPARE.parents[1] / name).read_text().replace("command -v apt-get", "")


def test_root_gets_the_libraries_that_are_missing(tmp_path: Path) -> None:
    (tmp_path / "jars").mkdir()
    (tmp_path / "jars" / "junit4.jar").touch()
    there = {"javac": "echo javac 21", "bwrap": "exit 0", "setpriv": "exit 0"}
    said = prepared(tmp_path, "jammy", "system", **there, **root_with(tmp_path))
    assert said == (0, f"installing junit5 {LIBRARIES}")
    assert apt_calls(tmp_path) == ["update", f"{INSTALL} junit5 {LIBRARIES}"]


def test_a_machine_that_cant_have_the_libraries_does_without(tmp_path: Path) -> None:
    there = {"javac": "echo javac 21", "bwrap": "exit 0", "setpriv": "exit 0"}
    status, said = prepared(tmp_path, "jammy", "system", **there, id="echo 0", **{"apt-get": "exit 100"})
    assert (status, said) == (0, f"going on without junit4 junit5 {LIBRARIES}")
