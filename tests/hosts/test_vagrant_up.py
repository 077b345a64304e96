"""If `vagrant up` succeeds, each machine that it created serves. After a failure, repeating it is enough.

Each test continues with the machines of the one before.
"""

from __future__ import annotations

import subprocess
import time
from pathlib import Path

from tests.hosts.vagrant import attach, expect_healthy, name_container, running, vagrant

PLAYBOOK = "Running ansible-playbook"
LATE_S = 30
# As in Debian's cloud image, the lists are empty. The only source does not exist.
BREAK_APT = """
rm -r /var/lib/apt/lists && mkdir -p /var/lib/apt/lists/partial
echo 'deb file:/no-such-mirror stable main' >/etc/apt/broken.list
echo 'Dir::Etc::SourceList "broken.list"; Dir::Etc::SourceParts "/dev/null";' >/etc/apt/apt.conf.d/broken
"""
HOLD_LOCK = """systemd-run --unit=first-boot python3 -c '
import fcntl, time
lock = open("/var/lib/apt/lists/lock", "w")
fcntl.lockf(lock, fcntl.LOCK_EX)
time.sleep(1200)'
"""


def test_creation_of_the_machines_continues_after_an_interruption() -> None:
    unpacked = Path("/var/lib/lxc", name_container("peer-2"), "rootfs/usr")
    with running("up", fails=True) as command:
        command.wait_until(unpacked.exists, "a machine is being unpacked")
        command.interrupt()
    assert PLAYBOOK not in command.output
    assert PLAYBOOK not in vagrant("up", "--no-provision")


def test_failed_download_of_the_lists_is_named() -> None:
    attach("peer-1", BREAK_APT)
    assert "/no-such-mirror" in vagrant("up", fails=True)
    attach("peer-1", "rm /etc/apt/apt.conf.d/broken")


def test_installation_waits_for_the_lock_of_apt() -> None:
    """The run then ends with a power loss while dpkg works."""
    attach("gateway", HOLD_LOCK)
    with running("up", fails=True) as command:
        command.wait_for_output("Wait for apt, and update its lists [gateway]")
        attach("gateway", "systemctl stop first-boot")
        is_unpacking = "grep -q 'half-installed openjdk' /var/log/dpkg.log"
        command.wait_until(lambda: attach("peer-2", is_unpacking, check=False), "dpkg unpacks the JDK")
        subprocess.run(["lxc-stop", "--kill", "--name", name_container("peer-2")], check=True)
        command.interrupt()


def test_installation_continues_after_an_interrupted_dpkg() -> None:
    with running("up", fails=True) as command:
        has_begun = "ls /opt/javacluster/releases/*/pyvenv.cfg"
        command.wait_until(lambda: attach("peer-1", has_begun, check=False), "the release is being unpacked")
        command.interrupt()
    assert "changed: Packages | Wait for apt, and update its lists [peer-2]" in command.output


def test_installation_continues_after_half_a_release() -> None:
    assert vagrant("up").count(PLAYBOOK) == 1
    expect_healthy()


def test_destroyed_leader_is_installed_again_without_a_failed_request() -> None:
    fleet = expect_healthy()
    with fleet.load():
        vagrant("destroy", "--force", fleet.leader())
        vagrant("up")
    expect_healthy()


def test_added_peers_are_installed() -> None:
    vagrant("up", PEERS="5")
    expect_healthy(peers=5)


def test_halted_machines_start_without_the_playbook() -> None:
    vagrant("halt")
    assert PLAYBOOK not in vagrant("up")
    expect_healthy(peers=5)


def test_second_cluster_waits_for_a_late_machine() -> None:
    """With libvirt, Vagrant may reach a machine before Ansible does, as they use different networks."""
    vagrant("destroy", "--force", "--parallel")
    with running("up") as command:
        command.wait_for_output("gateway: Machine booted and ready")
        attach("gateway", "systemctl stop ssh.socket ssh")
        command.wait_for_output("no response: ")
        time.sleep(LATE_S)
        attach("gateway", "systemctl start ssh")
    assert "Connection refused" in command.output
    expect_healthy()
