"""The order of a JVM's warm-up steps."""

import pytest

from cluster.java.jdk.cds_archive import STEPS
from cluster.java.vm.protocol import WARM_ORDER, WARM_TESTS_ORDER
from cluster.java.vm.warmup import WarmUp


@pytest.mark.parametrize(
    ("opening", "jar_order", "first"),
    [
        (b"", b"", []),
        (b"", b"jar", [b"jar"]),
        (b"open", b"", [b"open" + WARM_TESTS_ORDER]),
        (b"open", b"jar", [b"open" + WARM_TESTS_ORDER, b"jar"]),
    ],
)
def test_the_steps_for_unit_tests_and_jars_come_once_before_the_usual_ones(opening, jar_order, first):
    warmup = WarmUp(opening, jar_order)
    assert not warmup.has_sent_opening
    orders = []
    while not warmup.is_complete:
        orders.append(warmup.begin_step())
        warmup.end_step()
    assert orders == first + STEPS * [WARM_ORDER]
    assert warmup.has_sent_opening is bool(opening)
