"""The results of `javacluster test`, as they arrive."""

import pytest

from cluster.api.schemas import ProgramResult
from cluster.cli.testing.console import Console
from cluster.cli.testing.report import Sources
from cluster.wire.jobs import Verdict
from tests.support.clients.unit_test_results import make_result

OVERFLOW = "only 5000 tests fit into one result: split the tests over several requests"


@pytest.mark.parametrize(("message", "has_passed"), [(OVERFLOW, False), ("", True)])
def test_result_that_lacks_tests_fails_although_the_listed_ones_pass(capsys, message, has_passed):
    verdict = Verdict.OK if has_passed else Verdict.TESTS_FAILED
    result = ProgramResult(job="a", verdict=verdict, message=message, unit_tests=(make_result(),))
    console = Console()
    assert console.collect("", iter([result]), Sources({}, {}), bool)
    assert console.finish() == has_passed
    assert ("select fewer with --tests" in capsys.readouterr().out) != has_passed
