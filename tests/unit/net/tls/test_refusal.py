"""Certificates near and after their end: what `doctor`, and both ends of a handshake, say."""

from datetime import timedelta
from types import SimpleNamespace

import pytest

from twisted.logger import capturedLogs, formatEvent

from cluster.core.events import ChannelClosed, DialFailed
from cluster.ids import NodeId, Role
from cluster.local.diagnosis import Status, check_certificates
from cluster.net.clock import utc
from cluster.net.tls.ca import AUTHORITY, AUTHORITY_KEY, NODE, create_authority, issue
from cluster.net.tls.identity import load_tls_options
from tests.support.core.channels import Certificates, Net, Node, files_of
from tests.support.network.certificates import set_end


def issue_pair(directory, changed_node, file, end):
    """Return the files of the nodes 1 and 2, one of which has this end."""
    create_authority(directory, "c")
    for node in (1, 2):
        issue(directory, "c", NodeId(node), Role.PEER, directory / str(node))
    set_end(directory / str(changed_node) / file, directory / AUTHORITY_KEY, end)
    return {node: files_of(directory / str(node)) for node in (1, 2)}


@pytest.mark.parametrize("file", [NODE, AUTHORITY])
@pytest.mark.parametrize("expired_node", [1, 2], ids=["listening", "dialling"])
def test_both_ends_of_a_failed_handshake_say_expired(tmp_path, expired_node, file):
    net = Net(Certificates(tmp_path))
    for node, files in issue_pair(tmp_path, expired_node, file, utc() - timedelta(days=1)).items():
        net.nodes[node] = Node(net, node, load_tls_options(files))
    worker = net.nodes[2]
    with capturedLogs() as events:
        worker.channels.dial(NodeId(1))
        net.settle()
    assert ["expired" in formatEvent(event) for event in events] == [True, True]
    assert net.nodes[1].events == []
    (failure,) = worker.of(DialFailed | ChannelClosed)
    assert "expired" in failure.reason
    assert "`javacluster up`" in worker.channels.dial_error


def test_a_certificate_from_the_future_is_refused_with_advice_about_the_clock(tmp_path):
    net = Net(Certificates(tmp_path))
    net.node(1, age=timedelta(days=-30))
    worker = net.node(2)
    worker.channels.dial(NodeId(1))
    net.settle()
    assert "the certificate of node 1 is not valid before" in worker.channels.dial_error
    assert "correct the clocks" in worker.channels.dial_error


@pytest.mark.parametrize(("file", "owner"), [(NODE, "node"), (AUTHORITY, "authority")])
@pytest.mark.parametrize(
    ("days", "status", "verb"),
    [(61, Status.OK, "expires"), (59, Status.WARNING, "expires"), (-1, Status.WARNING, "expired")],
)
def test_doctor_warns_60_days_before_the_first_end_in_any_chain(tmp_path, file, owner, days, status, verb):
    end = utc() + timedelta(days=days)
    nodes = [SimpleNamespace(tls=files) for files in issue_pair(tmp_path, 2, file, end).values()]
    (finding,) = check_certificates(nodes, utc().timestamp())
    assert finding.status is status
    assert finding.text.startswith(f"the {owner}'s certificate {verb} on {end:%Y-%m-%d}")
    assert ("`javacluster up`" in finding.text) == (status is Status.WARNING)
