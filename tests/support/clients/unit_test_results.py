"""Results of unit tests, as a client gets them."""

from cluster.api.schemas import UnitTestResult
from cluster.wire.jobs import TestVerdict


def make_result(test_class="app.CalcTest", name="adds()", verdict="passed", **fields):
    defaults = {"tags": (), "expected": None, "actual": None, "wall_s": 0.25, "points": 0, "points_max": 1}
    texts = dict.fromkeys(("display_name", "message", "trace", "stdout"), "")
    return UnitTestResult(
        test_class=test_class, name=name, verdict=TestVerdict(verdict), **(defaults | texts | fields)
    )
