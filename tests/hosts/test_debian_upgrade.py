"""The replicated layout moves from Debian 12 to 13 under load, by the steps of the manual.

Each test continues with the hosts of the one before.
"""

import re
from contextlib import contextmanager

import attrs
import pytest

from cluster.teaching.api.exercises import Enrolment
from tests.hosts.faults import expect_recovery
from tests.hosts.fleet import INVENTORY, PLAYBOOK_S, SLOW
from tests.hosts.operations import MaintainedFleet, javacluster, javas
from tests.hosts.replicated import PATRONICTL, find_primary, find_roles, query, wait_until_whole
from tests.hosts.rolls import changes
from tests.hosts.traffic import PORT, Traffic
from tests.support.programs import default_libraries

UPGRADE = """set -e
export DEBIAN_FRONTEND=noninteractive
find /etc/apt -name '*.list' -exec sed -i s/bookworm/trixie/g {} +
apt-get -q update
apt-get -qy --no-install-recommends -o Dpkg::Options::=--force-confold full-upgrade
apt-get -qy autoremove --purge
"""
STATE = "/var/lib/javacluster-database"
# The load is light, because apt shares the machine. A program runs nearly all the time nevertheless.
SLOWDOWN = 8
PROGRAM_MS = 5000


@pytest.fixture(scope="module")
def address(address):
    """The clients of the store outlast the interrupted upgrade."""
    return attrs.evolve(address, give_up_s=PLAYBOOK_S)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    cluster = MaintainedFleet()
    cluster.variables["javacluster_backup_directory"] = str(tmp_path_factory.mktemp("backups"))
    return cluster


@pytest.fixture(scope="module")
def acknowledged(address, exercise):
    """The work of all clients so far. The first has a grade from before the upgrade."""
    (student,) = address.connect_as_owner().exercises.enrol(exercise, [Enrolment(id="first")])
    traffic = Traffic(address, student.credential)
    traffic.send_attempt()
    traffic.send_job()
    traffic.send_draft()
    return [traffic]


@pytest.fixture
def load(fleet, acknowledged, clients):
    """Runs the clients of the virtual address, and one that never retries, through a gateway that stays."""

    @contextmanager
    def run_load(rebooted=""):
        gateway = next(host for host in fleet.group("gateways") if host != rebooted)

        def run_program(tag):
            source = SLOW.format(PROGRAM_MS, tag).encode()
            answer = fleet.request(gateway, PORT, "POST", "/compileandrun", source)
            assert (answer.status, answer.text) == (200, f"slept {tag}"), answer

        with clients(SLOWDOWN) as traffic, fleet.load(others=[run_program], slow_clients=0):
            yield traffic
        acknowledged.append(traffic)

    return run_load


def list_old_peers(fleet):
    """Return the peers with Debian 12, the primary last."""
    primary = find_primary(fleet)
    old = [host for host in fleet.peers if fleet.run(host, "cat /etc/debian_version").startswith("12")]
    return sorted(old, key=lambda host: host == primary)


def read_python(fleet, host):
    return fleet.run(host, "readlink /proc/$(systemctl show --value -p MainPID javacluster)/exe").strip()


def read_postgres(fleet):
    return int(query(fleet, "SHOW server_version_num")[0]) // 10_000


def upgrade_peer(fleet, host, *options):
    url = f"http://{fleet.address(fleet.group('gateways')[0])}:{PORT}"
    drain = ("drain", fleet.node_id(host), "--gateway", url, "--authority", f"{INVENTORY}/secrets")
    javacluster(*drain)
    fleet.run(host, "javacluster-database hand-over")
    fleet.run(host, UPGRADE)
    fleet.playbook("reboot", "--limit", host)
    assert read_python(fleet, host) == "/usr/bin/python3.11"
    assert "maintenance.md#upgrade-debian" in fleet.playbook("site", *options)
    assert read_python(fleet, host) == "/usr/bin/python3.13"
    javacluster(*drain, "--undo")


def test_site_runs_on_all_hosts_after_the_upgrade_of_one(fleet, address, load):
    with load():
        upgrade_peer(fleet, list_old_peers(fleet)[0])
    expect_recovery(fleet, address, "the first upgrade")


def test_database_is_not_upgraded_before_all_its_hosts(cluster):
    output = cluster.playbook("upgrade_database", fails=True)
    assert "upgrade the distribution of " in output
    assert changes(output) == []


@pytest.mark.parametrize("turn", ["standby", "primary"])
def test_upgrade_of_a_further_peer_fails_no_program(fleet, load, turn):
    host = list_old_peers(fleet)[0]
    with load():
        upgrade_peer(fleet, host, "--limit", host)
    assert read_postgres(fleet) == 15


def test_upgrade_of_a_gateway_fails_no_program(fleet, load):
    host = fleet.group("gateways")[0]
    with load(host):
        fleet.run(host, UPGRADE)
        fleet.playbook("reboot", "--limit", host)
        fleet.playbook("site", "--limit", host)
    assert read_python(fleet, host) == "/usr/bin/python3.13"


def test_site_repairs_a_gateway_whose_python_is_gone(fleet, load):
    host = fleet.group("gateways")[1]
    fleet.run(host, "apt-mark auto python3.11")  # as release 0.8.0 left it
    with load(host):
        fleet.run(host, UPGRADE)
        fleet.run(host, "test ! -e /usr/bin/python3.11")
        with fleet.powered_off(host):
            pass
        fleet.playbook("site", "--limit", host)
    assert read_python(fleet, host) == "/usr/bin/python3.13"


def test_old_database_serves_after_a_failed_conversion(cluster, load):
    query(cluster, "CREATE SCHEMA own; CREATE TABLE own.refused_by_pg_upgrade (name regproc)")
    with load():
        assert "refused_by_pg_upgrade" in cluster.playbook("upgrade_database", fails=True)
    assert read_postgres(cluster) == 15
    query(cluster, "DROP SCHEMA own CASCADE")


def test_interrupted_upgrade_of_the_database_continues(cluster, load):
    cluster.run(find_primary(cluster), f"{PATRONICTL} edit-config --force --quiet --pg work_mem=5MB")
    with load():
        cluster.interrupt("upgrade_database", "Discard | Delete etcd's data", 1)
        assert "was interrupted" in cluster.playbook("database", fails=True)
        output = " ".join(cluster.playbook("upgrade_database").split())
    print(re.findall(r"paused for about \d+ s", output)[0])
    assert read_postgres(cluster) == 17
    assert query(cluster, "SHOW work_mem") == ["5MB"]
    for host in cluster.peers:
        assert int(cluster.run(host, f"cat {STATE}/postgres-15/PG_VERSION")) == 15


def test_upgraded_cluster_is_healthy_without_the_old_data_and_packages(cluster, address):
    for host in cluster.peers:
        cluster.run(host, f"rm -r {STATE}/postgres-15")
        cluster.run(host, "apt-mark auto postgresql-15 python3.11 && apt-get -qy autoremove")
    assert changes(cluster.playbook("upgrade_database")) == []
    assert changes(cluster.playbook("site")) == []
    expect_recovery(cluster, address, "the upgrade")
    assert sorted(find_roles(cluster).values()) == ["Leader", "Replica", "Sync Standby"]


def test_all_jobs_and_grades_survive_the_loss_of_the_new_primary(fleet, load, acknowledged):
    with load() as traffic:
        with fleet.powered_off(find_primary(fleet)):
            traffic.wait_for_progress()
            for earlier in acknowledged:
                earlier.verify()
        wait_until_whole(fleet)


def test_programs_keep_their_java_and_its_libraries(fleet):
    assert set(javas(fleet).values()) == {17}
    result = fleet.run_program({"source": default_libraries.SOURCE})
    assert result["java"].startswith("17.")
    assert [run["value"] for run in result["runs"]] == [default_libraries.VALUE], result
