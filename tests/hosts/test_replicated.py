"""Installation and maintenance of the replicated layout. The last test resets the hosts."""

from __future__ import annotations

import shlex
import socket

import pytest

from tests.hosts.fleet import Fleet
from tests.hosts.replicated import Clients, find_holders, find_primary, find_roles, query, wait_until_whole
from tests.hosts.rolls import changes
from tests.hosts.traffic import Address

DATABASE_PORTS = (5432, 2379, 2380, 8008, 8009)


@pytest.mark.usefixtures("address")
@pytest.mark.parametrize("options", [(), ("--check", "--diff", "-v")], ids=["run", "check"])
def test_second_run_changes_nothing_and_prints_no_secret(fleet: Fleet, options: tuple[str, ...]) -> None:
    password = fleet.run(fleet.group("jobs_database")[0], "cat /etc/javacluster-database/password")
    output = fleet.playbook("site", *options)
    assert changes(output) == []
    assert password not in output
    assert "PRIVATE KEY" not in output


@pytest.mark.usefixtures("address")
def test_database_admits_only_its_hosts_and_the_gateways(fleet: Fleet) -> None:
    host = fleet.group("jobs_database")[0]
    target = fleet.address(host)
    gateway = fleet.on(fleet.group("gateways")[0])
    for port in DATABASE_PORTS:
        with pytest.raises(TimeoutError):
            socket.create_connection((target, port), timeout=1)
        connect = f"import socket; socket.create_connection(('{target}', {port}), 2)"
        assert gateway.run("python3 -c %s", connect).succeeded == (port in {5432, 8009})


@pytest.mark.usefixtures("address")
def test_user_of_programs_gets_nothing_on_a_host_of_the_database(fleet: Fleet) -> None:
    """A program that left its sandbox would pass the firewall, but has no certificate."""
    name = fleet.group("jobs_database")[0]
    target = fleet.address(name)
    read = (
        "import ssl, sys, urllib.request as r; c = ssl._create_unverified_context();"
        " sys.argv[2:] and c.load_cert_chain(*sys.argv[2:]); r.urlopen(sys.argv[1], context=c, timeout=9)"
    )
    own = "/etc/javacluster-database/host.pem /etc/javacluster-database/host.key"
    commands = [
        "cat /etc/javacluster-database/password",
        "ls /var/lib/javacluster-database",
        "ls /run/javacluster-database",
    ]
    for url in (f"https://{target}:2379/version", f"https://{target}:8008/cluster"):
        request = f"python3 -c {shlex.quote(read)} {url}"
        fleet.run(name, f"{request} {own}")
        commands += [request, f"{request} /etc/javacluster/node.pem /etc/javacluster/node.key"]
    for user in ("postgres", "replicator", "javacluster"):
        commands += [f"psql -w 'host={target} user={user} dbname=javacluster' -c 'SELECT 1'"]
    for command in commands:
        assert fleet.on(name).run(f"runuser -u javacluster -- {command}").rc in {1, 2}, command


def test_gateways_connect_with_tls(fleet: Fleet, address: Address) -> None:
    wait_until_whole(fleet)
    address.run_stored_job()
    sessions = "pg_stat_ssl JOIN pg_stat_activity USING (pid) WHERE client_addr IS NOT NULL"
    assert query(fleet, f"SELECT DISTINCT ssl FROM {sessions}") == ["t"]


def test_rolling_restart_loses_nothing(fleet: Fleet, address: Address, clients: Clients) -> None:
    def read_starts() -> set[str]:
        command = "systemctl show --value -p InvocationID javacluster-database"
        return {fleet.run(host, command) for host in fleet.group("jobs_database")}

    starts = read_starts()
    with clients():
        fleet.playbook("rolling_update", "-e", "database_restart=true javacluster_restart=true")
    assert starts.isdisjoint(read_starts())
    assert len(find_holders(fleet, address)) == 1


def test_reboot_of_all_hosts_loses_nothing(fleet: Fleet, clients: Clients) -> None:
    def read_boots() -> set[str]:
        return {fleet.run(host, "cat /proc/sys/kernel/random/boot_id") for host in fleet.all}

    boots = read_boots()
    with clients():
        fleet.playbook("reboot")
    assert boots.isdisjoint(read_boots())


def test_playbook_skips_a_dead_host_and_restarts_none_that_the_database_needs(
    fleet: Fleet, clients: Clients
) -> None:
    dead = next(host for host, role in find_roles(fleet).items() if role == "Replica")
    with clients():
        with fleet.powered_off(dead):
            output = fleet.playbook("rolling_update", "-e", "database_restart=true", fails=True)
            assert f"while it lacks {dead}" in " ".join(output.split())
            assert "Run a program" in output
            assert changes(output) == []
        wait_until_whole(fleet)


def test_host_that_has_lost_its_disk_gets_a_new_copy(fleet: Fleet, clients: Clients) -> None:
    primary = find_primary(fleet)
    with clients():
        fleet.run(primary, "systemctl stop javacluster-database javacluster-etcd")
        fleet.run(primary, "rm -r /var/lib/javacluster-database /etc/javacluster-database")
        fleet.playbook("database")
    assert sorted(find_roles(fleet).values()) == ["Leader", "Replica", "Sync Standby"]


def test_reset_removes_the_database_and_the_address(fleet: Fleet, address: Address) -> None:
    fleet.playbook("reset", "-e", "javacluster_delete_store=true")
    assert find_holders(fleet, address) == []
    for host in fleet.all:
        assert "javacluster" not in fleet.run(host, "nft list ruleset; cat /etc/nftables.conf")
        # The emptied files of 0.9.0 stay in nftables.d, because a restored nftables.conf may include them.
        search = "find /etc /var/lib /run /usr/local -name '*javacluster*' -not -path '/etc/nftables.d/*'"
        assert fleet.run(host, search) == ""
        assert not fleet.on(host).run("pgrep -x 'etcd|patroni|postgres|keepalived'").succeeded
