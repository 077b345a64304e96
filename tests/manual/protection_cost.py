"""Compares the CPU time of JUnit jobs with and without protection: `python -m tests.manual.protection_cost`.

It counts the runner and all its JVMs, including the start of the next one. The kinds take turns, so that a
change of the host's load affects all alike.
"""

from __future__ import annotations

import os
import tempfile
import time
from collections import Counter
from itertools import count
from pathlib import Path

from tests.support.engine.java_driver import JavaDriver
from tests.support.engine.prepared import cache_settings
from tests.support.programs.submissions import JUNIT5, submit, sum_points

ROUNDS, JOBS, TESTS = 4, 5, 20
KINDS = {
    "unprotected": {},
    "protected": {"protected": True},
    "protected, new tests in each job": {"protected": True},
    "protected, with a stub": {"protected": True, "stubs_forbidden": True},
}
_NUMBERS = count()


def read_cpu_s(pid):
    """Return the CPU time of a process and of its descendants, dead or alive."""
    try:
        fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
        children = " ".join(path.read_text() for path in Path(f"/proc/{pid}/task").glob("*/children"))
    except OSError:
        return 0.0
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK") + sum(map(read_cpu_s, children.split()))


def settle(java):
    """Wait until the JVMs for the next job are ready, and return the CPU time so far."""
    before, now = -1.0, read_cpu_s(java.pid)
    while abs(now - before) > 0.015:
        time.sleep(0.4)
        before, now = now, read_cpu_s(java.pid)
    return now


def run_job(java, kind):
    number = next(_NUMBERS)
    unused = 'void save() { System.setProperty("a", "b"); }' if "stub" in kind else ""
    solution = f"""import java.util.*; public class Calc {{ int version = {number}; {unused}
        static List<Integer> squares(int n) {{
            List<Integer> all = new ArrayList<>();
            for (int i = 0; i < n; i++) all.add(i * i); return all; }} }}"""
    tests = "".join(
        f"@Test void t{n}() {{ List<Integer> all = Calc.squares({n}); assertEquals({n}, all.size()); }}\n"
        for n in range(TESTS)
    )
    version = number if "new tests" in kind else 0
    suite = f"{JUNIT5} import java.util.*; class CalcTest {{ int version = {version}; {tests} }}"
    outcome = submit(java, {"Calc.java": solution}, {"CalcTest.java": suite}, ("junit5",), **KINDS[kind])
    assert sum_points(outcome) == (TESTS, TESTS), outcome.message


def main():
    with tempfile.TemporaryDirectory() as state:
        java = JavaDriver(
            Path(state), slots=1, caps={"wall_s": 60.0, "compile_s": 30.0}, java=cache_settings()
        )
        seconds = Counter()
        try:
            for turn in range(-1, ROUNDS):  # the first one warms up
                for kind in KINDS:
                    before = settle(java)
                    for _ in range(JOBS):
                        run_job(java, kind)
                    seconds[kind] += settle(java) - before if turn >= 0 else 0
        finally:
            java.stop()
    for kind, total in seconds.items():
        print(f"{kind}: {1000 * total / ROUNDS / JOBS:.0f} ms, {total / seconds['unprotected']:.2f}")


if __name__ == "__main__":
    main()
