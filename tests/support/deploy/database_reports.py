"""The health reports of the hosts of a replicated database."""

from msgspec.structs import replace

from cluster.core.health.database import HostReport, PatroniReport
from cluster.limits import MIB


def build_reports(count=3):
    """Return healthy hosts by name: db-1 is the primary, and db-2 its synchronous standby."""
    names = [f"db-{number}" for number in range(1, count + 1)]
    standby = PatroniReport(
        "running", is_primary=False, is_paused=False, loop_age_s=1, timeline=2, log_position=7000, standbys={}
    )
    standbys = {name: name == "db-2" for name in names[1:]}
    primary = replace(standby, is_primary=True, log_position=9000, standbys=standbys)
    return {
        name: HostReport(
            name,
            disk_free_bytes=5 * 1024 * MIB,
            disk_size_bytes=10 * 1024 * MIB,
            restart_due=False,
            etcd_ok=True,
            patroni=primary if name == "db-1" else standby,
        )
        for name in names
    }


def change_host(reports, name, **changes):
    reports[name] = replace(reports[name], **changes)


def change_patroni(reports, name, **changes):
    change_host(reports, name, patroni=replace(reports[name].patroni, **changes))
