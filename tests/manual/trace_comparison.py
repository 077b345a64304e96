"""Compares the traces of programs with the steps of a debugger, and the CPU time of both.

    python -m tests.manual.trace_comparison FOLDER [--steps 500] [--port PORT]

Each folder in FOLDER is a program: its sources, and optionally a file `stdin`. The debugger runs the programs
outside the sandbox, so use only code that you trust. They must not depend on time or chance. `JAVA_HOME`
selects the JDK.

Neither CPU time includes compilation. A trace's is that of the worker and its JVMs, with their start.
"""

import argparse
import os
import resource
import shutil
import statistics
from pathlib import Path

from cluster.tools.bench.temporary import temporary_directory
from cluster.tools.reports import machine
from tests.support.engine.java_driver import JavaDriver
from tests.support.tracing.jdi_comparison import Debugger, compare
from tests.support.tracing.traced_runs import create_traced, read_trace


def read_program(folder, steps):
    """Return a program whose trace reaches further than the debugger's steps."""
    sources = {str(path.relative_to(folder)): path.read_text() for path in sorted(folder.rglob("*.java"))}
    return create_traced(sources, stdin=(folder / "stdin").read_bytes(), steps=2 * steps)


def measure_tree(pid):
    """Return the CPU time of a process and of all its descendants, living or reaped."""
    try:
        ticks = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]
        children = " ".join(path.read_text() for path in Path(f"/proc/{pid}/task").glob("*/children"))
    except OSError:
        return 0.0
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK") + sum(map(measure_tree, children.split()))


def measure_children():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def trace_all(java, programs):
    """Return the outcomes, and the CPU time of a second run of each, whose classes are cached."""
    outcomes = [java.outcome(program) for program in programs]
    seconds = []
    for program in programs:
        before = measure_tree(java.pid)
        java.outcome(program)
        seconds.append(measure_tree(java.pid) - before)
    return outcomes, seconds


def report(name, comparison):
    faults = f"{len(comparison.missing)} missing, {len(comparison.different)} different"
    print(f"{name}: {comparison.equal} equal, {faults}")
    for place in comparison.missing[:1]:
        print(f"  missing: {place}")
    for expected, actual in comparison.different[:1]:
        print(f"  at {expected[0]}")
        for expected_part, actual_part in zip(expected, actual, strict=True):
            if expected_part != actual_part:
                print(f"    debugger: {expected_part}\n    trace:    {actual_part}")


def main(options, work):
    print(machine())
    folders = sorted(shutil.copytree(options.folder, work / "programs").iterdir())
    for folder in folders:
        (folder / "stdin").touch()
    (work / "state").mkdir()
    java = JavaDriver(work / "state", slots=1)
    try:
        outcomes, traced_s = trace_all(java, [read_program(folder, options.steps) for folder in folders])
    finally:
        java.stop()
    debugger = Debugger(work, options.port)
    debugger.compile(folders)
    comparisons = []
    times = []
    for folder, outcome, seconds in zip(folders, outcomes, traced_s, strict=True):
        if not outcome.trace:
            print(f"{folder.name}: no trace: {outcome.message}")
            continue
        before = measure_children()
        reference = debugger.trace(folder, outcome.compilation.main_class, options.steps)
        times.append((seconds, measure_children() - before))
        comparisons.append(compare(read_trace(outcome), reference))
        report(folder.name, comparisons[-1])
    equal = sum(each.equal for each in comparisons)
    different = sum(len(each.different) for each in comparisons)
    total = equal + different + sum(len(each.missing) for each in comparisons)
    print(f"{len(comparisons)} programs, {total} steps: {equal / total:.2%} equal, {different} different")
    traced, debugged = map(statistics.median, zip(*times, strict=True))
    print(f"median CPU time: trace {traced:.2f} s, debugger {debugged:.2f} s, ratio {traced / debugged:.2f}")


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("folder", type=Path)
    parser.add_argument("--steps", type=int, default=500, help="the debugger's steps for each program")
    parser.add_argument("--port", type=int, default=0, help="the debugger's loopback port")
    with temporary_directory() as directory:
        main(parser.parse_args(), directory)
