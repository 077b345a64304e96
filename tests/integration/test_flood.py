"""An outsider's flood costs no answer, and the kernel drops part of it (X1, X3).

`python -m tests.integration.flooding` measures what else it costs.
"""

from __future__ import annotations

import pytest

from tests.integration.flooding import dropped, flooded
from tests.integration.live import Live

pytestmark = pytest.mark.lengthy


def test_a_flood_of_forged_datagrams_costs_no_answer(busy: Live) -> None:
    seen, sent = flooded(busy, per_second=20_000, seconds=5)
    assert seen.failures == ()
    assert seen.answers > 0
    assert sent > 0
    refused = [dropped(busy, node) for node in range(4)]
    assert all(each["authenticity"] > 0 and each["kernel"] > 0 for each in refused), refused
