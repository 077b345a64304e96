"""The last release's own playbooks install the replicated layout, and today's update it.

`tests/hosts/run` makes bare machines for this with `HA=1 vagrant up --no-provision`.
"""

import pytest

from cluster.client import Retry
from cluster.version import __version__
from tests.hosts.fleet import ansible, eventually, read_owner_token
from tests.hosts.replicated import find_holders, find_roles, wait_until_whole
from tests.hosts.traffic import PORT
from tests.releases.classroom import Classroom
from tests.support.releases import LAST, RELEASES, source_of


@pytest.fixture(scope="module", autouse=True)
def last_release(fleet):
    hosts = fleet.group("jobs_database")
    if not hosts or fleet.on(hosts[0]).file("/etc/javacluster-database").exists:
        pytest.skip("needs `HA=1 vagrant up --no-provision`")
    ansible("ansible-playbook", "site.yml", checkout=source_of(RELEASES[LAST]))
    wait_until_whole(fleet)


def test_all_nodes_run_the_last_release(fleet):
    assert fleet.versions() == {LAST}


def test_update_fails_no_program_and_keeps_all_records(fleet, address, clients, tmp_path):
    """The clients of the store retry during the database's switchover. Those of `load` never retry."""
    url = f"http://{address.host}:{PORT}"
    classroom = Classroom(url, tmp_path / "twice", ("flat", "hidden", "rules"), read_owner_token())

    with clients(), fleet.load():
        fleet.playbook("site")

    eventually(lambda: fleet.versions() == {__version__}, "all nodes report the new version")
    classroom.submit_next(Retry(), "after the update")
    print(f"{classroom.check_grades()} attempts, each graded once")
    assert sorted(find_roles(fleet).values()) == ["Leader", "Replica", "Sync Standby"]
    assert len(find_holders(fleet, address)) == 1
