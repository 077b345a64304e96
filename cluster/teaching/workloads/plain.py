"""The commands with which people would grade the benchmark's assignment without a cluster."""

from __future__ import annotations

from collections.abc import Mapping

from cluster.java.jdk.find import Jdk
from cluster.teaching.workloads import assignment
from cluster.tools.bench.plain import JUNIT_5, Tool, compile_files, run_tool

CHECKSTYLE = Tool(
    "checkstyle",
    (
        "checkstyle",
        "antlr",
        "antlr4-runtime",
        "commons-beanutils",
        "commons-collections3",
        "commons-logging",
        "guava",
        "Saxon-HE",
        "picocli",
    ),
    ("com.puppycrawl.tools.checkstyle.Main", "-c", f"/{assignment.CONFIGURATION}"),
)


def grade_exercise(jdk: Jdk, sources: Mapping[str, str], *, checks_style: bool = True) -> None:
    """Run `javac`, JUnit's launcher and Checkstyle, once each. Nothing checks the code rule."""
    files = {**sources, assignment.TEST_FILE: assignment.TESTS}
    with compile_files(jdk, files, "-cp", JUNIT_5.class_path) as directory:
        run_tool(directory, jdk, JUNIT_5, assignment.TEST_CLASS)
        if checks_style:
            run_tool(directory, jdk, CHECKSTYLE, *sources)
