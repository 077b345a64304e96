"""Compares the CPU time of `javacluster test` with that of plain `javac` and JUnit's console launcher.

Usage: `python -m tests.manual.project_cost CLUSTER_DIRECTORY PROJECT [JAR...]`, for a running local cluster
and a project with Maven's folders. The jars are its dependencies. The project is copied, not changed.

Our side is the client, the nodes, their compilers and their JVMs. The plain commands compile everything once,
and run it in one JVM. Both sides alternate, so that a change of the host's speed affects them alike.

Nothing is compiled incrementally. Ten groups with their own JVMs cost more than `javac` and the launcher.
"""

from __future__ import annotations

import os
import re
import resource
import secrets
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from contextlib import suppress
from pathlib import Path

import attrs

from cluster.java.host.libraries import distribution_jars
from tests.manual.protection_cost import read_cpu_s


@attrs.frozen
class Case:
    """The files that change before a run, and the command's options."""

    changed: str
    options: tuple[str, ...] = ()

    def __str__(self):
        return f"{self.changed} changed, {' '.join(self.options) or 'default'}"


WARM_UP_RUNS = 6
ROUNDS = 3
CASES = (Case("all"), Case("one"), Case("one", ("--groups=10",)))
SUREFIRE = re.compile(r"Test.*|.*(Test|Tests|TestCase)")
CONSOLE_JARS = ("junit-platform-reporting", "opentest4j-reporting-events", "opentest4j-reporting-schema")


def measure_command(command, folder):
    """Return the CPU time of a command; exit status 1 stands for failed tests."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    if done.returncode and (done.returncode > 1 or command[0] == "javac" or "no test ran" in done.stdout):
        sys.exit(done.stdout + done.stderr)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def measure_plain(project, jars):
    junit = [jar for jar in distribution_jars() if re.match("junit|opentest|apig|univ|pico|hamc", jar.name)]
    console = [f"/usr/share/java/{name}.jar" for name in CONSOLE_JARS]
    sources = [path for path in project.glob("src/*/java/**/*.java") if path.name != "module-info.java"]
    root = project / "src/test/java"
    tests = [path.relative_to(root) for path in root.rglob("*.java") if SUREFIRE.fullmatch(path.stem)]
    selected = [f"-c={'.'.join(path.with_suffix('').parts)}" for path in sorted(tests)]
    with tempfile.TemporaryDirectory() as classes:
        entries = (classes, *project.glob("src/*/resources"), *junit, *console, *jars)
        class_path = ("-cp", os.pathsep.join(map(str, entries)))
        javac = ("javac", "-nowarn", "-proc:none", "-encoding", "UTF-8", "-d", classes, *class_path, *sources)
        java = ("java", "-ea", *class_path, "org.junit.platform.console.ConsoleLauncher", "--details=none")
        return measure_command(javac, project) + measure_command((*java, "-n", ".*", *selected), project)


def find_nodes(directory):
    """Return the process ids of a local cluster's nodes."""
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            if f"--config\0{directory}/node-".encode() in (process / "cmdline").read_bytes():
                found.append(int(process.name))
    return found or sys.exit(f"no cluster runs in {directory}")


def measure_ours(directory, project, jars, options):
    """Return the CPU time of the client, and that of the cluster until it has replaced the JVMs."""
    nodes = find_nodes(directory)
    before = sum(map(read_cpu_s, nodes))
    command = (sys.executable, "-m", "cluster.cli", "test", "--directory", directory, *options)
    client_s = measure_command((*command, *(f"--jar={jar}" for jar in jars)), project)
    time.sleep(0.2)
    return client_s, sum(map(read_cpu_s, nodes)) - before


def change(sources):
    for source in sources:
        with source.open("a") as file:
            file.write(f"\n// {secrets.token_hex()}\n")


def main(directory, original, *jars):
    with tempfile.TemporaryDirectory() as temporary:
        project = Path(shutil.copytree(original, Path(temporary, "project")))
        files = {"all": list(project.rglob("*.java")), "one": [min(project.glob("src/main/java/**/*.java"))]}
        for _ in range(WARM_UP_RUNS):
            change(files["all"])
            measure_ours(directory, project, jars, ())
        ratios = {case: [] for case in CASES}
        for _ in range(ROUNDS):
            plain_s = measure_plain(project, jars)
            print(f"plain: {plain_s:.1f} s")
            for case in CASES:
                change(files[case.changed])
                client_s, cluster_s = measure_ours(directory, project, jars, case.options)
                ratios[case].append((client_s + cluster_s) / plain_s)
                print(f"  {case}: client {client_s:.1f} s, cluster {cluster_s:.1f} s")
        for case, samples in ratios.items():
            print(f"{case}: {statistics.median(samples):.2f} of plain")


if __name__ == "__main__":
    main(*(Path(argument).absolute() for argument in sys.argv[1:]))
