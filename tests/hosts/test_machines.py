"""Check the state in which `site.yml` leaves each host."""

from __future__ import annotations

import re
import socket

import pytest

from tests.hosts.fleet import INVENTORY, ROOT, Fleet, eventually, read_owner_token

STRANGER_S = 3.0

HARDENING = {
    "NoNewPrivileges": "yes",
    "ProtectSystem": "strict",
    "ProtectHome": "yes",
    "PrivateTmp": "yes",
    "PrivateDevices": "yes",
    "PrivateUsers": "yes",
    "ProtectKernelModules": "yes",
    "ProtectKernelTunables": "yes",
    "ProtectKernelLogs": "yes",
    "ProtectControlGroups": "yes",
    "ProtectClock": "yes",
    "ProtectProc": "invisible",
    "LockPersonality": "yes",
    "RestrictRealtime": "yes",
    "CapabilityBoundingSet": "",
    "AmbientCapabilities": "",
    "Type": "notify",
    "WatchdogUSec": "20s",
    "KillMode": "mixed",
    "Delegate": "yes",
    "User": "javacluster",
}
EXPOSURE_MAX = 3.0
"""Highest accepted score of `systemd-analyze security`: the unit must start sandboxes. 10 is no hardening."""


def test_the_service_runs_and_starts_at_boot(fleet: Fleet, machine: str) -> None:
    service = fleet.on(machine).service("javacluster")
    assert service.is_running
    assert service.is_enabled


def test_the_unit_is_hardened(fleet: Fleet, machine: str) -> None:
    properties = fleet.on(machine).service("javacluster").systemd_properties
    assert {name: properties.get(name, "") for name in HARDENING} == HARDENING


def test_systemd_calls_the_unit_safe_enough(fleet: Fleet, machine: str) -> None:
    text = fleet.run(machine, "systemd-analyze security javacluster.service --no-pager | tail -n 1")
    print(f"{machine}: {text.strip()}")
    assert float(text.split("javacluster.service:")[1].split()[0]) <= EXPOSURE_MAX


def test_ports_are_bound_to_the_configured_address_alone(fleet: Fleet, machine: str) -> None:
    lines = fleet.run(machine, "ss -H -lntup").splitlines()
    listening = {line.split()[4] for line in lines if '"javacluster"' in line}
    assert listening
    assert {address.rpartition(":")[0] for address in listening} == {fleet.address(machine)}


def test_secrets_are_for_the_service_alone(fleet: Fleet, machine: str) -> None:
    host = fleet.on(machine)
    for name, mode in (("node.key", 0o640), ("cluster.key", 0o640), ("node.yml", 0o640), ("node.pem", 0o644)):
        file = host.file(f"/etc/javacluster/{name}")
        assert (file.user, file.mode) == ("root", mode), name
    assert host.file("/etc/javacluster/node.key").group == "javacluster"
    assert host.file("/etc/javacluster").mode == 0o750
    state = host.file("/var/lib/javacluster")
    assert (state.user, state.mode) == ("javacluster", 0o700)


def test_each_gateway_takes_the_owners_token_of_the_controller(fleet: Fleet) -> None:
    token = read_owner_token()
    for gateway in fleet.group("gateways"):
        assert fleet.request(gateway, 8888, "GET", "/v1/exercises").status == 401
        assert fleet.request(gateway, 8888, "GET", "/v1/exercises", token=token).status == 200
        assert token not in fleet.run(gateway, "journalctl -u javacluster --no-pager -o cat")


def test_the_configuration_is_valid(fleet: Fleet, machine: str) -> None:
    fleet.run(machine, "/opt/javacluster/current/bin/javacluster check-config /etc/javacluster/node.yml")


def test_the_release_has_the_public_client(fleet: Fleet, machine: str) -> None:
    fleet.run(machine, "/opt/javacluster/current/bin/python -I -c 'from javacluster import Client'")


def test_logs_are_in_the_journal_and_in_files(fleet: Fleet, machine: str) -> None:
    assert "started as" in fleet.run(machine, "journalctl -u javacluster --no-pager -o cat")
    assert "started as" in fleet.run(machine, "cat /var/log/javacluster/summary.log*")


def test_the_firewall_has_a_rule_for_members(fleet: Fleet, machine: str) -> None:
    rules = fleet.run(machine, "nft list table inet javacluster")
    assert fleet.address(fleet.all[0]) in rules


def test_a_worker_in_the_workers_network_is_in_no_peers_rules(fleet: Fleet, peer: str) -> None:
    """The worker can therefore join with `--limit`."""
    if str(ROOT / "inventory/vagrant") != INVENTORY:
        pytest.skip("only Vagrant's inventory is known to name the workers' network")
    rules = fleet.run(peer, "cat /etc/javacluster-firewall/javacluster.nft")
    assert ".20/30" in rules
    assert [host for host in fleet.group("workers") if fleet.address(host) in rules] == []


def test_a_stranger_reaches_no_work_channel(fleet: Fleet, peer: str) -> None:
    """This machine is no member, so its packets are dropped and counted; a member can connect."""
    port = fleet.variable(peer, "javacluster_tcp", "8012")
    connect = f"timeout 5 bash -c '</dev/tcp/{fleet.address(peer)}/{port}'"
    other = next(host for host in fleet.all if host != peer)
    assert fleet.on(other).run(connect).rc == 0
    with pytest.raises(TimeoutError):
        socket.create_connection((fleet.address(peer), int(port)), timeout=STRANGER_S)
    dropped = re.search(r"counter packets (\d+)", fleet.run(peer, "nft list chain inet javacluster members"))
    assert dropped is not None
    assert int(dropped[1]) > 0


def test_peers_have_a_jdk_and_the_sandbox_from_packages(fleet: Fleet, peer: str) -> None:
    host = fleet.on(peer)
    assert host.package("bubblewrap").is_installed
    assert int(fleet.run(peer, "javac -version 2>&1").split()[1].split(".")[0]) >= 17
    assert "bubblewrap+seccomp" in fleet.run(peer, "journalctl -u javacluster --no-pager -o cat")


def test_one_leader_and_everybody_alive(fleet: Fleet) -> None:
    fleet.healthy()
    info = fleet.info()
    assert [row["status"] for row in info["nodes"]] == ["ALIVE"] * len(fleet.all)
    assert [row["state"] for row in info["nodes"]].count("LEADING") == 1


def test_systemd_shows_the_state_of_the_node(fleet: Fleet, machine: str) -> None:
    def is_shown() -> bool:
        info = fleet.info()
        node = fleet.node_id(machine)
        duty = "leads" if node == info["leader"] else f"follows leader {info['leader']}"
        line = f'Status: "{fleet.role(machine)} {node}; {duty} in epoch {info["epoch"]}; slots: '
        return line in fleet.run(machine, "systemctl status --lines=0 javacluster")

    eventually(is_shown, "systemctl shows role, leader, epoch and slots")
