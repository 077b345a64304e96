"""Adds the workloads that grade to `javacluster bench`. `METHOD` describes them in the report."""

from __future__ import annotations

from cluster.java.jdk.find import Jdk
from cluster.teaching.workloads import exercise, whole_class
from cluster.tools.bench.workloads import Workload

METHOD = (
    "The exercise has two classes with 100 lines in all, ten protected tests of which four are hidden, "
    "and Google's configuration for the installed Checkstyle. Its time ends when the student has the "
    "stored result. Each submission passes all tests. The plain commands do not check the code rule. "
    "`grade` is the real command, from its start to its exit. It gets the exercise without the code rule "
    "and Checkstyle, and all submissions of a round: 40 by default."
)


def list_workloads(gateway: str, jdk: Jdk) -> list[Workload]:
    """Return the workloads, in the order of the report's table."""
    return [exercise.make_workload(gateway, jdk), whole_class.make_workload(gateway, jdk)]
