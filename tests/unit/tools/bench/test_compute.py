"""The page of the benchmark of CPU-bound programs."""

from cluster.tools.bench import compute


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
