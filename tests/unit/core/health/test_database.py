"""The health of a replicated database: which host is named, and how many failures remain tolerable."""

import pytest

from cluster.core.health.database import DISK_FULL_BYTES, assess_hosts, assess_standbys, has_faults
from tests.support.deploy.database_reports import build_reports, change_host, change_patroni


def list_causes(database):
    return {host.name: [fault.cause for fault in host.faults] for host in database.hosts if host.faults}


def test_a_healthy_database_shows_roles_and_lags_and_tolerates_one_failure():
    database = assess_hosts(build_reports())
    assert [host.role for host in database.hosts] == ["primary", "synchronous_standby", "standby"]
    assert [host.lag_bytes for host in database.hosts] == [None, 2000, 2000]
    assert database.standbys == 2
    assert database.tolerated_failures == 1
    assert not has_faults(database)
    assert database.warnings == ()


@pytest.mark.parametrize("name", ["db-1", "db-2", "db-3"])
@pytest.mark.parametrize(
    ("cause", "damage"),
    [
        ("unreachable", lambda reports, name: reports.update({name: "it is down"})),
        ("postgres", lambda reports, name: change_host(reports, name, patroni=None)),
        ("postgres", lambda reports, name: change_patroni(reports, name, state="stopped")),
        ("postgres", lambda reports, name: change_patroni(reports, name, loop_age_s=16)),
        ("etcd", lambda reports, name: change_host(reports, name, etcd_ok=False)),
        ("disk", lambda reports, name: change_host(reports, name, disk_free_bytes=DISK_FULL_BYTES - 1)),
    ],
    ids=["down", "no Patroni", "stopped", "stalled", "etcd", "full"],
)
def test_a_fault_names_only_its_host_and_uses_up_the_tolerance(name, cause, damage):
    reports = build_reports()
    damage(reports, name)
    database = assess_hosts(reports)
    assert list_causes(database) == {name: [cause]}
    assert database.tolerated_failures == 0


def test_a_standby_that_runs_but_does_not_stream_is_missing():
    reports = build_reports()
    change_patroni(reports, "db-1", standbys={"db-2": True, "pg_basebackup": False})
    database = assess_hosts(reports)
    assert list_causes(database) == {"db-3": ["replication"]}
    assert database.standbys == 1
    assert database.tolerated_failures == 0


def test_a_former_primary_is_named_after_a_failover():
    reports = build_reports()
    change_patroni(reports, "db-2", is_primary=True, timeline=3, standbys={"db-3": True})
    database = assess_hosts(reports)
    assert [host.role for host in database.hosts] == ["none", "primary", "synchronous_standby"]
    assert list_causes(database) == {"db-1": ["replication"]}


@pytest.mark.parametrize(
    ("changes", "fault"),
    [
        ({"is_primary": False}, "no host reports that it is the primary"),
        ({"standbys": {"db-2": False, "db-3": False}}, "db-1 has no synchronous standby"),
        ({"is_paused": True}, "failover is paused"),
    ],
)
def test_a_database_that_cannot_fail_over_tolerates_nothing(changes, fault):
    reports = build_reports()
    change_patroni(reports, "db-1", **changes)
    database = assess_hosts(reports)
    assert list_causes(database) == {}
    assert database.faults[0].startswith(fault)
    assert database.tolerated_failures == 0


def test_recovery_is_advised_only_without_a_majority():
    reports = build_reports()
    reports["db-1"] = "it is down"
    assert "Two hosts are lost" not in assess_hosts(reports).faults[-1]
    reports["db-2"] = "it is down"
    assert "Two hosts are lost" in assess_hosts(reports).faults[-1]


def test_five_hosts_tolerate_only_as_many_failures_as_they_have_synchronous_standbys():
    reports = build_reports(5)
    assert assess_hosts(reports).tolerated_failures == 1
    reports["db-5"] = "it is down"
    assert assess_hosts(reports).tolerated_failures == 1
    change_host(reports, "db-4", etcd_ok=False)
    assert assess_hosts(reports).tolerated_failures == 0


def test_low_disk_space_and_a_due_restart_are_warnings():
    reports = build_reports()
    change_host(reports, "db-1", disk_free_bytes=DISK_FULL_BYTES)
    change_host(reports, "db-3", restart_due=True)
    database = assess_hosts(reports)
    assert database.warnings == (
        "database host db-1: its disk is almost full: 64 MiB are free",
        "database host db-3: a restart is due after an update: run playbooks/site.yml",
    )
    assert not has_faults(database)
    assert database.tolerated_failures == 1


@pytest.mark.parametrize(
    ("standbys", "synchronous", "tolerated", "is_degraded"),
    [(2, 0, 2, False), (2, 1, 1, False), (2, None, 1, False), (1, 1, 0, True), (None, None, 0, True)],
)
def test_an_operators_database_is_compared_with_its_expected_standbys(
    standbys, synchronous, tolerated, is_degraded
):
    database = assess_standbys(2, standbys, synchronous)
    assert database.tolerated_failures == tolerated
    assert has_faults(database) is is_degraded
