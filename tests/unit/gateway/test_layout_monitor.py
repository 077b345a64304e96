"""A gateway polls the hosts of its database, and checks whether it has the virtual address."""

import msgspec
import pytest

from treq.testing import RequestTraversalAgent
from twisted.internet.defer import Deferred, succeed
from twisted.internet.task import Clock
from twisted.web.resource import Resource

from cluster.api.job_store import JobStoreStatus, ReplicationStatus
from cluster.config.gateway import DatabaseHost, GatewaySettings
from cluster.errors import RemoteProtocolError
from cluster.gateway.layout_monitor import NO_REPORT, POLL_S, LayoutMonitor, fetch_report
from tests.support.deferreds import failure_result_of, success_result_of
from tests.support.deploy.database_reports import build_reports

HOSTS = tuple(DatabaseHost(name=name, host="127.0.0.1") for name in build_reports())


class Scene:
    def __init__(self, **settings):
        self.clock = Clock()
        self.reports = build_reports()
        self.store = JobStoreStatus(True, "", True, 0, 0, ReplicationStatus(1, 1, 0))
        self.events = []
        self.monitor = LayoutMonitor(
            GatewaySettings(**settings),
            self.clock,
            fetch=lambda host: succeed(self.reports[host.name]) if host.name in self.reports else Deferred(),
            store_status=lambda: self.store,
            feed=self.events.append,
        )
        self.monitor.start()

    def wait(self, seconds):
        self.clock.pump([0.5] * round(2 * seconds))

    def list_faults(self):
        hosts = self.events[-1].database.hosts
        return {host.name: fault.detail for host in hosts for fault in host.faults}


def test_a_silent_host_is_named_after_two_timeouts_and_forgotten_after_one_report():
    scene = Scene(database_hosts=HOSTS)
    assert scene.list_faults() == {}
    del scene.reports["db-3"]
    scene.wait(2 * POLL_S)
    assert scene.list_faults() == {}
    scene.wait(POLL_S)
    assert scene.list_faults() == {"db-3": NO_REPORT}
    scene.reports = build_reports()
    scene.wait(POLL_S)
    assert scene.list_faults() == {}


def test_the_monitor_promises_nothing_before_the_first_reports():
    assert Scene(database_hosts=HOSTS).events[0].database.tolerated_failures == 0


def test_a_stopped_monitor_leaves_no_timer_and_feeds_no_event():
    scene = Scene(database_hosts=HOSTS)
    scene.reports.clear()
    scene.wait(POLL_S)
    scene.events.clear()
    scene.monitor.stop()
    assert scene.clock.getDelayedCalls() == []
    assert scene.events == []


def test_the_standbys_of_an_operators_database_come_from_the_job_store():
    assert Scene().events[-1].database is None
    scene = Scene(database_standbys=1)
    assert scene.events[-1].database.faults == ()
    scene.store = msgspec.structs.replace(scene.store, replication=ReplicationStatus(0, 0, None))
    scene.wait(POLL_S)
    assert scene.events[-1].database.faults == ("only 0 of 1 standbys replicate",)


@pytest.mark.parametrize(("address", "is_held"), [("", False), ("127.0.0.1", True), ("192.0.2.20", False)])
def test_a_gateway_holds_the_virtual_address_only_if_its_host_has_it(address, is_held):
    assert Scene(virtual_address=address).events[-1].holds_address is is_held


class ReportResource(Resource):
    isLeaf = True

    def __init__(self, body):
        super().__init__()
        self._body = body

    def render_GET(self, request):
        request.setResponseCode(200 if self._body else 404)
        return self._body


def fetch_from(body):
    agent = RequestTraversalAgent(ReportResource(body))
    report = fetch_report(agent, HOSTS[0])
    agent.flush()
    return report


def test_a_report_may_have_fields_of_a_later_release():
    report = build_reports()["db-1"]
    body = msgspec.json.encode(msgspec.to_builtins(report) | {"later": 1})
    assert success_result_of(fetch_from(body)) == report


@pytest.mark.parametrize(
    ("body", "error"),
    [
        (b"", "status 404"),
        (b"<html>", "malformed"),
        (b'{"name": "\xff"}', "malformed"),
        (msgspec.json.encode(build_reports()["db-2"]), "another host responds"),
    ],
)
def test_a_response_that_is_not_the_hosts_report_is_refused(body, error):
    assert error in failure_result_of(fetch_from(body), RemoteProtocolError).getErrorMessage()


@pytest.mark.parametrize(
    ("settings", "problem"),
    [
        ({"database_hosts": (DatabaseHost(name="a", host="a/b"),)}, "no host name or address"),
        ({"database_hosts": HOSTS[:1] * 2}, "the same name"),
        ({"database_hosts": HOSTS, "database_standbys": 2}, "remove it"),
        ({"virtual_address": "192.0.2.20/24"}, "no IP address"),
        ({"database_standbys": 0, "jobs_store_file": ""}, "need a shared database"),
    ],
)
def test_wrong_settings_of_the_layout_are_refused(settings, problem):
    (found,) = GatewaySettings(**{"jobs_store_file": "database", **settings}).problems()
    assert problem in found
