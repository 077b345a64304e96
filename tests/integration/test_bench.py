"""The workloads of `javacluster bench` at a real gateway."""

import pytest

from cluster.errors import Unavailable
from cluster.tools.bench import submissions, user_commands


def test_the_command_run_is_measured_and_a_wrong_output_ends_the_benchmark(shared):
    gateway = f"http://127.0.0.1:{shared.http_port}"
    hello = submissions.make_hello()
    user_commands.run_program(gateway, hello)
    with pytest.raises(Unavailable):
        user_commands.run_program(gateway, submissions.Submission(hello.source, [("", "other\n")]))
