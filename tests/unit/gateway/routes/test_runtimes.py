"""`/v1/runtimes`."""

from __future__ import annotations

from cluster.gateway.cluster_view import NodeView
from cluster.ids import Role, State, Status
from cluster.wire.runtimes import Library, MissingFeature, Offer
from tests.support.gateway.fake_gateway import Gateway, a_view
from tests.support.gateway.v1_requests import document


def test_runtimes_are_those_of_living_nodes(gateway: Gateway) -> None:
    nodes = (
        NodeView(0, Role.GATEWAY, State.OBSERVING, Status.ALIVE, java=""),
        NodeView(1, Role.PEER, State.LEADING, Status.ALIVE, java="17", slots=2),
        NodeView(2, Role.PEER, State.FOLLOWING, Status.ALIVE, java="21", slots=2),
        NodeView(3, Role.PEER, None, Status.FAILED, java="17", slots=2),
        NodeView(4, Role.PEER, State.FOLLOWING, Status.SUSPECT, java="17", slots=1),
    )
    gateway.view = a_view(nodes=nodes)
    told = document(gateway, "GET", "/v1/runtimes")
    assert told["runtimes"] == [
        {"language": "java", "version": "17", "nodes": [1, 4], "slots": 3},
        {"language": "java", "version": "21", "nodes": [2], "slots": 2},
    ]
    assert (told["limits"]["wall_s"], told["limits_max"]["wall_s"]) == (10, 120)
    assert told["request"]["source_bytes"] == 1000


def test_each_jdk_of_a_node_and_each_library_is_a_runtime(gateway: Gateway) -> None:
    """A node with several JDKs is in the row of each."""
    nodes = (
        NodeView(1, Role.PEER, State.LEADING, Status.ALIVE, java="17.0.9", slots=2, jdks=("17.0.9", "9.0.1")),
        NodeView(2, Role.PEER, State.FOLLOWING, Status.ALIVE, java="21.0.5", slots=1),
    )
    junit = Library("junit5", ("org.junit.jupiter",), "d1", version="5.11.0")
    older = Library("junit5", ("org.junit.jupiter",), "d0", version="5.9.2")
    offers = (Offer(("17.0.9", "9.0.1"), (junit,)), Offer(("21.0.5",), (Library("algs4"), older)))
    gateway.view = a_view(nodes=nodes, offers=offers, default_java=17)
    told = document(gateway, "GET", "/v1/runtimes")
    assert [(one["version"], one["nodes"], one["slots"]) for one in told["runtimes"]] == [
        ("9.0.1", [1], 2),
        ("17.0.9", [1], 2),
        ("21.0.5", [2], 1),
    ]
    assert told["default_java"] == 17
    assert told["libraries"] == [
        {"name": "algs4", "packages": [], "java": ["21.0.5"], "digests": [], "versions": []},
        {
            "name": "junit5",
            "packages": ["org.junit.jupiter"],
            "java": ["9.0.1", "17.0.9", "21.0.5"],
            "digests": ["d0", "d1"],
            "versions": ["5.9.2", "5.11.0"],
        },
    ]


def test_a_feature_that_one_worker_lacks_is_listed_with_its_jdk(gateway):
    nodes = (NodeView(1, Role.PEER, State.LEADING, Status.ALIVE, jdks=("17", "28")),)
    lacking = Offer(("17", "28"), missing_features=(MissingFeature("28", "windows", "why"),))
    gateway.view = a_view(nodes=nodes, offers=(Offer(("17", "28")), lacking))
    expected = [{"java": "28", "feature": "windows", "cause": "why"}]
    runtimes = document(gateway, "GET", "/v1/runtimes")["runtimes"]
    assert [each.get("missing_features") for each in runtimes] == [None, expected]
    assert document(gateway, "GET", "/v1/cluster")["missing_features"] == expected
