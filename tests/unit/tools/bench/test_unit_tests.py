"""The page of the benchmark of unit tests."""

from cluster.tools.bench import unit_tests


def test_throughput_is_compared_with_the_commands_of_the_same_jdk():
    rows = (
        unit_tests.Row("17", unit_tests.COMMANDS, (2.0,), 0.5, 3.0),
        unit_tests.Row("25", unit_tests.COMMANDS, (1.0,), 1.0, 3.0),
        unit_tests.Row("17", unit_tests.SUSTAINED, (0.2, 0.2), 5.0, 0.6),
        unit_tests.Row("17", unit_tests.PACED, (0.1,), 0.0, 0.4),
    )
    page = unit_tests.format_page(unit_tests.Report("host", (0.0, 0.0), rows))
    assert "| 17 | engine, sustained | 200 | 300 | 5.00 | 10.0 |" in page
    assert "| 17 | engine, with pauses | 100 | 400 |  |  |" in page
