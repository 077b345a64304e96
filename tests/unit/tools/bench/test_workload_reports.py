"""The pages of the benchmarks of CPU-bound programs and of unit tests."""

from cluster.tools.bench import compute, unit_tests


def test_the_mean_of_cpu_bound_programs_leaves_out_those_that_read_input():
    rows = (
        compute.Row("17", "a", False, 1.0, 2.0),
        compute.Row("17", "b", False, 4.0, 2.0),
        compute.Row("17", "input", True, 9.0, 1.0),
        compute.Row("25", "a", False, 3.0, 4.0),
    )
    first, second = compute.format_page(compute.Report("host", (0.0, 0.0), rows)).split("## JDK 25")
    assert "geometric mean 1.00, worst 2.00" in first
    assert "| input | 9.00 | 1.00 | 9.00 |" in first
    assert "geometric mean 0.75, worst 0.75" in second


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
