"""The line of the sender's own source in a stack trace."""

from __future__ import annotations

from cluster.gateway.mcp.stack_traces import find_location

SOURCE = "class Main {\n  static int f(int n) {\n    return 1 / n;\n  }\n}\n"


def test_only_the_senders_own_lines_are_quoted() -> None:
    trace = "\tat org.junit.jupiter.api.Assertions.fail(Assertions.java:1)\n\tat Main.f(Main.java:99)\n"
    assert find_location(trace, {"": SOURCE}) == "Main.java:99, in Main.f"
    assert find_location(trace, {"Other.java": SOURCE}) == ""
    assert find_location(trace, {"a/Main.java": SOURCE, "b/Main.java": SOURCE}) == "Main.java:99, in Main.f"
