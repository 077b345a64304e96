"""A benchmark notices ejections, elections and warnings in the status."""

from cluster.client.encoding import ClusterView, FaultView, NodeView
from tests.manual.benchmarks.ejection_watch import EjectionWatch


def test_the_watch_counts_warnings_that_differ_only_in_their_numbers_together():
    watch = EjectionWatch("")
    for milliseconds in (310, 420):
        node = NodeView(1, warnings=(f"an fsync takes {milliseconds} ms",))
        watch.record(ClusterView(epoch=1, nodes=(node, NodeView(2))))
    assert watch.warnings == {"an fsync takes N ms": 2}
    assert not watch.ejected


def test_the_watch_notices_a_new_epoch_a_slow_link_and_an_ejection():
    watch = EjectionWatch("")
    watch.record(ClusterView(epoch=1))
    node = NodeView(2, faults=(FaultView("slow_link"), FaultView("ejected")))
    watch.record(ClusterView(epoch=2, nodes=(node,)))
    assert watch.epochs == {1, 2}
    assert watch.warnings == {"slow_link": 1}
    assert list(watch.ejected) == [2]
