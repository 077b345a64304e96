"""`machines.sh` removes the machines and the bridge of a killed run, and no others.

Each test has its own namespaces, with empty directories for LXC, so it can't see the cluster's machines.
"""

from __future__ import annotations

import subprocess

from tests.hosts.fleet import ROOT

PRELUDE = """
mount -t sysfs sysfs /sys
for directory in /run /var/lib/lxc /var/lib/misc; do mount -t tmpfs tmpfs "$directory"; done
. scripts/runs.sh
. tests/hosts/machines.sh
alive=$(read_run_id $$)
dead=$$-1 # the same process id, reused
has_bridge() { if ip link show lxcbr0 >/dev/null 2>&1; then echo bridge; else echo none; fi; }
"""


def run(script: str) -> list[str]:
    namespaces = ("unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc")
    command = [*namespaces, "sh", "-euc", PRELUDE + script]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout.split()


def test_only_the_machines_of_a_dead_run_are_destroyed() -> None:
    script = """
        for name in "test-$dead-gateway" "test-$dead-peer-1" "test-$alive-peer-2" peer-3 test-of-mine; do
          lxc-create --quiet --template none --name "javacluster-$name"
        done
        destroy_dead_machines >&2
        lxc-ls -1 | sed "s/$alive/ALIVE/"
    """
    assert run(script) == ["javacluster-peer-3", "javacluster-test-ALIVE-peer-2", "javacluster-test-of-mine"]


def test_the_bridge_of_a_dead_run_is_removed_even_if_its_start_was_incomplete() -> None:
    script = """
        (export "$(format_marker "$dead")"; start_bridge "$dead"); rm /run/lxc/network_up; has_bridge
        kill_dead_runs >&2; stop_dead_bridge; has_bridge
        start_bridge "$alive"; stop_dead_bridge; has_bridge
    """
    assert run(script) == ["bridge", "none", "bridge"]


def test_the_hosts_own_bridge_is_refused_and_stays() -> None:
    script = """
        "$lxc_net" start
        start_bridge "$dead" || echo refused; stop_dead_bridge; stop_bridge "$dead"; has_bridge
    """
    assert run(script) == ["refused", "bridge"]
