"""`tests/hosts/machines.sh` uses only a bridge that it made. Shell functions replace the host's commands."""

import subprocess

import pytest

from tests.support.releases import ROOT

PRELUDE = """
. tests/hosts/machines.sh
lxc_net=echo
touch() { echo claimed; }
systemctl() { if [ "$1" = stop ]; then echo stopped; fi; }
"""


def run(script, directory=ROOT):
    command = ["sh", "-euc", f"cd '{ROOT}'{PRELUDE}cd '{directory}'\n{script}"]
    return subprocess.run(command, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("ip", ["return 1", "true"], ids=["no bridge", "the remains of a stopped one"])
def test_a_run_makes_its_own_bridge(ip):
    done = run(f"ip() {{ {ip}; }}; start_bridge 1-1")
    assert done.returncode == 0, done.stderr
    assert done.stdout.split() == ["claimed", "start"]


@pytest.mark.parametrize("query", ["address", "master"], ids=["with an address", "with a machine"])
def test_a_run_refuses_a_bridge_of_the_host(query):
    done = run(f'ip() {{ case "$*" in *{query}*) echo found ;; esac; }}; start_bridge 1-1')
    assert done.returncode == 69
    assert "systemctl stop lxc-net" in done.stderr
    assert done.stdout == ""


@pytest.mark.parametrize(("had_lxc", "expected"), [(False, ["installed", "stopped"]), (True, ["installed"])])
def test_an_installation_stops_only_the_bridge_that_it_started(had_lxc, expected, tmp_path):
    (tmp_path / "scripts").mkdir()
    for name in ("prepare", "lxc-ls") if had_lxc else ("prepare",):
        (tmp_path / "scripts" / name).write_text("#!/bin/sh\necho installed\n")
        (tmp_path / "scripts" / name).chmod(0o755)
    done = run("PATH=$PWD/scripts; install_packages lxc", tmp_path)
    assert done.returncode == 0, done.stderr
    assert done.stdout.split() == expected
