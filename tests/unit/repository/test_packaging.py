"""The packages that `make` installs support every Python version that `pyproject.toml` promises.

Otherwise pip finds no candidate, and only on the older interpreter: Debian 12 has Python 3.11.2.
"""

from __future__ import annotations

import os
import subprocess
import tomllib
from importlib.metadata import distributions, requires
from pathlib import Path

import pytest
from packaging.markers import Marker
from packaging.requirements import Requirement
from packaging.specifiers import SpecifierSet
from packaging.utils import canonicalize_name

ROOT = Path(__file__).parents[3]


def _lowest_python() -> str:
    """The bound in `requires-python`, e.g. 3.11.0."""
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    (bound,) = SpecifierSet(project["requires-python"])
    assert bound.operator == ">="
    return f"{bound.version}.0"


def _list_pins_for_newer_pythons() -> set[str]:
    """Return `NAME VERSION` for each constraint that does not apply to the oldest Python."""
    oldest = {"python_version": _lowest_python().removesuffix(".0")}
    pins = set()
    for line in (ROOT / "scripts/constraints.txt").read_text(encoding="utf-8").splitlines():
        pin, _, marker = line.partition("#")[0].partition(";")
        if marker and not Marker(marker).evaluate(oldest):
            pins.add(pin.replace("==", " "))
    return pins


@pytest.mark.exhaustive
def test_what_is_installed_takes_the_oldest_python() -> None:
    lowest = _lowest_python()
    needs = {
        f"{one.name} {one.version}": str(one.metadata.json.get("requires_python", ""))
        for one in distributions()
    }
    assert len(needs) > 50, "the tools of the development group are among them"
    newer = {name: need for name, need in needs.items() if lowest not in SpecifierSet(need)}
    assert newer.keys() <= _list_pins_for_newer_pythons()


PYTHONS = ("3.11", "3.12", "3.13", "3.14", "3.15")
LINUX, INTEL_MAC = ("linux", "x86_64"), ("darwin", "x86_64")
CONTROLLERS = (LINUX, ("linux", "aarch64"), ("darwin", "arm64"), INTEL_MAC)


def _environment(python: str, platform: tuple[str, str]) -> dict[str, str]:
    return {
        "python_version": python,
        "python_full_version": f"{python}.0",
        "sys_platform": platform[0],
        "platform_system": platform[0].title(),
        "platform_machine": platform[1],
    }


def _pins(constraints: Path, python: str, platform: tuple[str, str]) -> dict[str, str]:
    every = [Requirement(line) for line in constraints.read_text().splitlines() if not line.startswith("#")]
    chosen = [pin for pin in every if not pin.marker or pin.marker.evaluate(_environment(python, platform))]
    assert sorted(pin.name for pin in chosen) == sorted({pin.name for pin in every}), "one pin for each"
    return {pin.name: str(pin.specifier) for pin in chosen}


@pytest.mark.parametrize("platform", CONTROLLERS)
@pytest.mark.parametrize("python", PYTHONS)
def test_constraints_pin_versions_that_work_on_the_controller(python, platform):
    pins = _pins(ROOT / "scripts/constraints.txt", python, platform)
    core = pins["ansible-core"].removeprefix("==")
    assert core in SpecifierSet(">=2.22,<2.23" if python == "3.15" else "<2.23")
    assert core in SpecifierSet("<2.20") or python != "3.11"
    assert (pins["cryptography"].removeprefix("==") in SpecifierSet("<49")) == (platform == INTEL_MAC)


@pytest.fixture(scope="module")
def host_installation(tmp_path_factory):
    """Run build-wheels with a pip that records; return the constraints and the packages named for hosts."""
    work = tmp_path_factory.mktemp("wheels")
    (work / "cluster").mkdir()
    (work / "scripts").mkdir()
    for name in (
        "cluster/version.py",
        "pyproject.toml",
        "setup.py",
        "scripts/constraints.txt",
        "README.md",
        "LICENSE",
    ):
        (work / name).write_bytes((ROOT / name).read_bytes())
    python = work / "My Python"
    python.write_text("""#!/bin/sh
        [ "$2" = pip ] || exit 0
        for argument; do
          case ${previous-} in
            --target) mkdir -p "$argument/bin" ;;
            --constraint) cp "$argument" used.txt ;;
          esac
          previous=$argument
        done
        echo "$*" >arguments
        echo "${TMPDIR-}" >temporary
    """)
    python.chmod(0o755)
    script = ROOT / "roles/javacluster/files/build-wheels"
    environment = {"PATH": os.environ["PATH"]}
    subprocess.run([script, python, work, work / "out", "3.11", "x86_64"], check=True, env=environment)
    return work / "used.txt", (work / "arguments").read_text().partition(".whl")[2].split()


@pytest.mark.parametrize("constraints", ["scripts/constraints.txt", "constraints.txt"], ids=["now", "0.11.0"])
def test_build_wheels_names_a_release_after_the_constraints_of_its_source(tmp_path, constraints):
    for name in ("cluster", "javacluster", "scripts"):
        (tmp_path / name).mkdir()
    for name in ("cluster/version.py", "pyproject.toml", "setup.py"):
        (tmp_path / name).touch()
    script = ROOT / "roles/javacluster/files/build-wheels"
    command = [script, "true", tmp_path, tmp_path / "out", "3.11", "x86_64", "--dry-run"]
    names = set()
    for pin in ("attrs==25", "attrs==26"):
        (tmp_path / constraints).write_text(pin)
        names.add(subprocess.check_output(command))
    assert len(names) == 2


@pytest.mark.parametrize("platform", CONTROLLERS)
def test_build_wheels_gives_hosts_the_linux_pins_from_any_controller(host_installation, platform):
    assert _pins(host_installation[0], "3.11", platform) == _pins(
        ROOT / "scripts/constraints.txt", "3.11", LINUX
    )


def test_build_wheels_works_on_disk_because_tmp_may_be_in_memory(host_installation):
    assert host_installation[0].with_name("temporary").read_text() == "/var/tmp\n"


def _resolve(lines: list[str], environment: dict[str, str]) -> set[str]:
    """Return the packages that pip selects where markers see this environment, by the installed metadata."""
    seen: set[tuple[str, str]] = set()
    pending = [(line, "") for line in lines]
    while pending:
        line, extra = pending.pop()
        need = Requirement(line)
        if need.marker and not need.marker.evaluate({**environment, "extra": extra}):
            continue
        for key in {(canonicalize_name(need.name), each) for each in ("", *need.extras)} - seen:
            seen.add(key)
            pending += [(further, key[1]) for further in requires(need.name) or ()]
    return {name for name, _ in seen}


@pytest.mark.exhaustive
@pytest.mark.parametrize("platform", [LINUX, INTEL_MAC])
def test_build_wheels_omits_no_package_that_an_older_python_on_the_hosts_needs(host_installation, platform):
    """pip evaluates markers for the controller, also with `--python-version`."""
    lines = ["javacluster", *host_installation[1]]
    needed = _resolve(lines, _environment(PYTHONS[0], LINUX))
    assert needed - _resolve(lines, _environment(PYTHONS[-1], platform)) == set()
