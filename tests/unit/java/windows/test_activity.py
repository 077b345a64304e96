"""Only the second half of a run decides whether it was quiet."""

import pytest

from cluster.java.windows.activity import Activity, ActivityMeter


@pytest.mark.parametrize(
    ("cpu_s", "output_bytes", "is_quiet"), [(4.2, 100, True), (4.2, 101, False), (6.0, 100, False)]
)
def test_run_is_quiet_without_late_output_and_work(cpu_s, output_bytes, is_quiet):
    meter = ActivityMeter()
    meter.add_sample(Activity(4.9, 4.0, 100), limit_s=10)
    meter.add_sample(Activity(9.0, cpu_s, output_bytes), limit_s=10)
    assert meter.is_quiet(Activity(10.0, cpu_s, output_bytes)) == is_quiet
