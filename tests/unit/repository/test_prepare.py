"""What `make` installs or advises on machines that lack something."""

from __future__ import annotations

import os
import re
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml

from cluster.java.host import libraries, packages
from cluster.java.sandbox import apparmor

pytestmark = pytest.mark.exhaustive

ROOT = Path(__file__).parents[3]
PREPARE = ROOT / "scripts" / "prepare"
RELEASES = {
    "bookworm": {"ID": "debian", "VERSION_ID": "12", "VERSION_CODENAME": "bookworm"},
    "trixie": {"ID": "debian", "VERSION_ID": "13", "VERSION_CODENAME": "trixie"},
    "jammy": {"ID": "ubuntu", "ID_LIKE": "debian", "VERSION_CODENAME": "jammy"},
    "mint": {"ID": "linuxmint", "ID_LIKE": "ubuntu debian", "UBUNTU_CODENAME": "jammy"},
    "rocky": {"ID": "rocky", "ID_LIKE": "rhel centos fedora", "VERSION_ID": "9.7"},
    "fedora": {"ID": "fedora", "VERSION_ID": "44"},
    "leap": {"ID": "opensuse-leap", "ID_LIKE": "suse opensuse", "VERSION_ID": "15.6"},
    "arch": {"ID": "arch"},
    "alpine": {"ID": "alpine"},
    "other": {"ID": "other"},
}
TOOLS = ("basename", "cat", "dirname", "grep", "install", "mktemp", "realpath", "rm", "sed", "sh")
MACHINE = {
    "id": "echo 1000",
    "uname": "echo Linux",
    "sudo": 'exec "$@"',
    "curl": "",
    "setpriv": "exit 1",
    "dpkg-query": "exit 1",
    "apt-get": "exit 100",
}
INSTALLED = {"javac": "echo javac 21", "bwrap": "exit 0"}
LIBRARIES = "libassertj-core-java libhamcrest-java libmockito-java libjavatuples-java libgoogle-gson-java"
INSTALL = "install -y --no-install-recommends"
WITHOUT_VENV = 'case "$*" in *ensurepip*) exit 1 ;; esac'


def prepared(directory: Path, release: str, *arguments: str, **programs: str | None) -> tuple[int, str]:
    """Return the script's status and last line."""
    status, lines = prepare(directory, release, *arguments, **programs)
    return status, lines[-1].strip() if lines else ""


def prepare(directory: Path, release: str, *arguments: str, **programs: str | None) -> tuple[int, list[str]]:
    """Run the script with these programs in place of the machine's own; return its status and lines."""
    for name, script in {**MACHINE, **programs}.items():
        if script is not None:
            (directory / name).write_text(f"#!/bin/sh\n{script}\n")
            (directory / name).chmod(0o755)
    variables = [f'{name}="{value}"\n' for name, value in RELEASES[release].items()]
    (directory / "os-release").write_text("".join(variables))
    for name in TOOLS:
        if not (directory / name).exists():
            (directory / name).symlink_to(shutil.which(name, path=os.defpath))
    environment = {
        "PATH": str(directory),
        "OS_RELEASE": str(directory / "os-release"),
        "USERNS_RESTRICTION": str(directory / "restriction"),
        "APPARMOR_PROFILES": str(directory / "profiles"),
        "CONTAINER_FILES": str(directory / ".dockerenv"),
    }
    environment |= {"JAVA_HOME": str(directory / "home")} if (directory / "home").exists() else {}
    done = subprocess.run([PREPARE, *arguments], env=environment, capture_output=True, text=True, check=False)
    return done.returncode, (done.stdout + done.stderr).splitlines()


def restrict_namespaces(directory: Path) -> None:
    (directory / "restriction").write_text("1\n")
    (directory / "profiles").mkdir()


def as_root(script: str) -> str:
    return f"sudo sh -c '{script}'"


APT = f"apt-get update; apt-get {INSTALL}"
FAMILIES = "fonts-dejavu-core fonts-liberation fonts-crosextra-carlito fonts-symbola"
FONTS = f"libfontconfig1 libfreetype6 libharfbuzz0b {FAMILIES}"
DEBIAN = f"bubblewrap libseccomp2 {FONTS} ca-certificates junit4 junit5 {LIBRARIES}"
BOOKWORM = DEBIAN.replace("ca-certificates", "tzdata ca-certificates")
DEJAVU = "dejavu-sans-fonts dejavu-sans-mono-fonts dejavu-serif-fonts"
SUBSTITUTES = "liberation-sans-fonts liberation-serif-fonts liberation-mono-fonts google-noto-emoji-fonts"
FEDORA = f"bubblewrap libseccomp fontconfig freetype harfbuzz {DEJAVU} {SUBSTITUTES} ca-certificates"
SUSE_FONTS = "fontconfig libfreetype6 libharfbuzz0 dejavu-fonts liberation-fonts"
SUSE = f"bubblewrap libseccomp2 {SUSE_FONTS} ca-certificates"
ARCH_FONTS = "fontconfig freetype2 harfbuzz ttf-dejavu ttf-liberation ttf-carlito"
ARCH = f"bubblewrap libseccomp {ARCH_FONTS} ca-certificates"


@pytest.mark.parametrize(
    ("release", "script"),
    [
        ("bookworm", f"{APT} python3 python3-venv openjdk-17-jdk-headless {BOOKWORM}"),
        ("trixie", f"{APT} python3 python3-venv openjdk-25-jdk-headless {DEBIAN}"),
        ("mint", f"{APT} python3.11 python3.11-venv openjdk-25-jdk-headless {DEBIAN}"),
        ("rocky", f"dnf install -y python3.11 java-25-openjdk-devel {FEDORA}"),
        ("fedora", f"dnf install -y python3 java-25-openjdk-devel {FEDORA}"),
        ("leap", f"zypper install -y python311 java-21-openjdk-devel {SUSE}"),
        ("arch", f"pacman -S --refresh --sysupgrade --needed python jdk25-openjdk {ARCH}"),
    ],
)
def test_a_new_host_gets_one_command_for_everything(tmp_path, release, script):
    said = prepared(tmp_path, release, "system", "old", "none", javac="echo javac 11.0.2", old="exit 1")
    assert said == (69, as_root(script))


@pytest.mark.parametrize("release", sorted(RELEASES.keys() - {"alpine"}))
def test_the_script_and_the_package_read_the_table_alike(tmp_path, release):
    for need in ("install", "jdk", "python"):
        assert prepared(tmp_path, release, "look_up", need)[1] == packages.look_up(need, RELEASES[release])


def test_the_table_the_role_and_the_image_have_the_packages_of_all_libraries():
    wanted = {provided.package for provided in libraries._PROVIDED.values()}
    assert set(packages.look_up("libraries", RELEASES["trixie"]).split()) == wanted
    role = yaml.safe_load((ROOT / "roles/java/defaults/main.yml").read_text())
    assert set(role["java_library_packages"]) == wanted
    assert set((ROOT / "Containerfile").read_text().split()) >= wanted


def test_the_table_the_role_and_the_image_have_the_same_fonts():
    wanted = packages.look_up("fonts", RELEASES["trixie"])
    assert (
        yaml.safe_load((ROOT / "roles/java/vars/main/main.yml").read_text())["__java_fonts"] == wanted.split()
    )
    assert wanted in (ROOT / "Containerfile").read_text()


def test_make_checks_the_whole_host_before_it_makes_the_virtual_environment(tmp_path):
    makefile = (ROOT / "Makefile").read_text()
    assert re.findall(r"^[\w-]+: [^#\n]+ system\b", makefile, re.MULTILINE) == []
    command = ["make", "--dry-run", "--no-print-directory", "up", f"VENV={tmp_path}", "PYTHON=python3"]
    planned = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    assert planned.splitlines()[0] == "scripts/prepare system python3"


@pytest.mark.parametrize(
    ("release", "programs", "says"),
    [
        ("other", {}, "missing: a JDK (17 or newer), bubblewrap"),
        ("fedora", {}, "can't use this distribution's JUnit"),
        ("alpine", {}, "Alpine Linux is not supported"),
        ("other", {"uname": "echo Darwin"}, "Docker Desktop"),
        ("other", {"uname": "echo MINGW64_NT-10.0"}, "WSL 2"),
        ("trixie", {"sudo": None}, "su -l -c 'apt-get update"),
        ("trixie", {"curl": None}, " curl "),
    ],
)
def test_the_advice_fits_the_host(tmp_path, release, programs, says):
    status, lines = prepare(tmp_path, release, "system", **programs)
    assert status == 69
    assert says in "\n".join(lines)


def test_missing_libraries_alone_do_not_stop_an_ordinary_user(tmp_path):
    assert prepare(tmp_path, "trixie", "system", **INSTALLED) == (0, [])


def test_a_jdk_that_java_home_names_counts(tmp_path: Path) -> None:
    javac = tmp_path / "home" / "bin" / "javac"
    javac.parent.mkdir(parents=True)
    javac.write_text("#!/bin/sh\necho javac 21.0.1\n")
    javac.chmod(0o755)
    assert prepared(tmp_path, "jammy", "system", javac="exit 1", bwrap="exit 0") == (0, "")


def test_the_one_command_also_loads_the_apparmor_profile(tmp_path):
    restrict_namespaces(tmp_path)
    logging = dict.fromkeys(["apt-get", "apparmor_parser"], f'echo "$1" >>{tmp_path}/calls')
    status, lines = prepare(tmp_path, "jammy", "system", **logging)
    assert status == 69
    assert apparmor.EFFECT in lines[0]
    subprocess.run(shlex.split(lines[-1]), env={"PATH": str(tmp_path)}, check=True)
    assert apt_calls(tmp_path) == ["update", "install", "--replace"]
    assert "profile bwrap /usr/bin/bwrap" in (tmp_path / "profiles" / "bwrap").read_text()


def test_root_is_told_the_effect_of_the_profile_that_it_gets(tmp_path):
    restrict_namespaces(tmp_path)
    status, lines = prepare(
        tmp_path, "jammy", "system", apparmor_parser="", **INSTALLED, **root_with(tmp_path)
    )
    assert status == 0
    assert apparmor.EFFECT in lines[0]
    assert (tmp_path / "profiles" / "bwrap").exists()


@pytest.mark.parametrize("marker", [".dockerenv", "profiles/bwrap-userns-restrict"])
def test_no_profile_is_installed_in_a_container_or_beside_that_of_ubuntu(tmp_path, marker):
    restrict_namespaces(tmp_path)
    (tmp_path / marker).touch()
    assert prepare(tmp_path, "jammy", "system", **INSTALLED, **root_with(tmp_path))[0] == 0
    assert not (tmp_path / "profiles" / "bwrap").exists()


def test_the_first_python_that_is_new_enough_is_taken(tmp_path: Path) -> None:
    new = 'case "$*" in *venv*) echo "$*" ;; esac'
    names = ("old", "new", "newer")
    said = prepared(tmp_path, "jammy", "python", "venv", *names, old="exit 1", new=new, newer="exit 1")
    assert said == (0, "-m venv venv")
    assert prepared(tmp_path, "jammy", "python", "venv", "old")[1].endswith("3.11 or newer, which old is not")


def test_a_venv_module_that_is_missing_is_that_of_this_python(tmp_path: Path) -> None:
    said = prepared(tmp_path, "jammy", "python", "venv", "python3.12", **{"python3.12": WITHOUT_VENV})
    assert said == (69, as_root(f"{APT} python3.12-venv"))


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
    root = root_with(tmp_path, f"libseccomp2 {FONTS} ca-certificates junit4 junit5 {LIBRARIES}")
    said = prepare(tmp_path, "jammy", "system", javac="echo javac 17.0.15", **root)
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
        ("jammy", as_root(f"{APT} checkstyle shellcheck nodejs")),
        (
            "fedora",
            "missing: checkstyle, shellcheck, nodejs (Debian's names). Install them from your distribution.",
        ),
    ],
)
def test_linters_names_the_missing_packages(tmp_path: Path, release: str, says: str) -> None:
    assert prepared(tmp_path, release, "linters", javac="echo javac 21") == (69, says)


def test_makefile_and_ci_install_packages_only_through_prepare() -> None:
    for name in ("Makefile", ".ci/run", ".ci/install"):
        assert "apt-get" not in (ROOT / name).read_text().replace("command -v apt-get", "")


def test_root_gets_the_fonts_and_libraries_that_are_missing(tmp_path: Path) -> None:
    said = prepared(tmp_path, "jammy", "system", **INSTALLED, **root_with(tmp_path, "junit4"))
    assert said == (0, f"installing {FONTS} junit5 {LIBRARIES}")
    assert apt_calls(tmp_path) == ["update", f"{INSTALL} {FONTS} junit5 {LIBRARIES}"]


def test_a_machine_that_cant_have_the_libraries_does_without(tmp_path: Path) -> None:
    status, said = prepared(tmp_path, "jammy", "system", **INSTALLED, id="echo 0", **{"apt-get": "exit 100"})
    assert (status, said) == (0, f"going on without {FONTS} junit4 junit5 {LIBRARIES}")
