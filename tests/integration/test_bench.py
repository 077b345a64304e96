"""The workloads of `javacluster bench` at a real gateway."""

import pytest

from cluster.errors import Unavailable
from cluster.teaching.workloads import assignment
from cluster.tools.bench import submissions, user_commands


def test_the_commands_of_the_benchmark_run_and_a_lost_point_ends_it(shared):
    gateway = f"http://127.0.0.1:{shared.http_port}"
    user_commands.run_program(gateway, submissions.make_hello())
    wrong = {
        name: text.replace("FINE = 500", "FINE = 501") for name, text in assignment.make_sources().items()
    }
    with pytest.raises(Unavailable, match=r"gave \[10.0, 9.0\] points"):
        user_commands.grade_class(gateway, [assignment.make_sources(), wrong])
