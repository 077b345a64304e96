"""Times the grading of students' tests beside plain JUnit: `python -m tests.manual.faulty_versions URL`.

Each student has tests of their own, and each of ten faulty versions differs in one constant. The plain side
compiles each version once and each student's tests once, and runs JUnit's console launcher once for each
pair, on all cores, with flags for a fast start and without reports. It has no sandbox, and repeats nothing.
Both sides must find the same catches. `--students 40 --sample 4` takes about a minute on two cores.

Most of the time goes into confirming each catch in its own JVM.
"""

import argparse
import os
import random
import secrets
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cluster.client import Client, token_of_environment
from cluster.tools.bench.plain import JUNIT_5
from tests.support.folders import made
from tests.support.programs.submissions import JUNIT5

VERSIONS = 10
FAST_JVM = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx256m")


def compile_plain(sources, output, *class_path):
    """Compile sources with javac."""
    paths = os.pathsep.join([*map(str, class_path), JUNIT_5.class_path])
    options = [f"-J{flag}" for flag in FAST_JVM]
    subprocess.run(["javac", *options, "-proc:none", "-cp", paths, "-d", output, *sources], check=True)


def passes_plain(tests, version):
    """Return whether all tests pass, given two folders of classes."""
    paths = os.pathsep.join([str(tests), str(version), JUNIT_5.class_path])
    command = ["java", *FAST_JVM, "-ea", "-cp", paths, *JUNIT_5.command, "PostageTest", "--details=none"]
    return subprocess.run(command, capture_output=True, check=False).returncode == 0


def catch_plain(sources, output, solution, versions):
    """Return the names of the versions that a student's tests catch."""
    compile_plain(sources, output, solution)
    assert passes_plain(output, solution)
    return {version.name for version in versions if not passes_plain(output, version)}


def write_version(fault=None):
    rates = ", ".join(str(10 + zone + (zone == fault)) for zone in range(VERSIONS))
    return f"""public class Postage {{ private static final int[] RATES = {{{rates}}};
        public static int price(int zone, int grams) {{ return RATES[zone] * (1 + grams / 500); }} }}"""


def write_tests(chance):
    """Return twelve tests of random zones, which catch seven versions on average."""
    cases = [(chance.randrange(VERSIONS), chance.randrange(5000)) for _test in range(12)]
    tests = (
        f"@Test void case{at}() {{ assertEquals({(10 + zone) * (1 + grams // 500)}, "
        f"Postage.price({zone}, {grams})); }}"
        for at, (zone, grams) in enumerate(cases)
    )
    # The comment keeps the gateway's cache from answering a second measurement.
    return f"{JUNIT5} /* {secrets.token_hex(8)} */ class PostageTest {{ {' '.join(tests)} }}"


def time_plain(top, students):
    """Return the seconds for the versions, those for the students, and each student's catches."""
    folders = [top / "task/solution", *sorted((top / "task/faulty").iterdir())]
    solution, *versions = outputs = [top / "classes" / each.name for each in folders]

    def catch(name):
        sources = [*(top / "class" / name).glob("*.java")]
        return catch_plain(sources, top / "tests" / name, solution, versions)

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        start = time.perf_counter()
        list(pool.map(compile_plain, ([*each.glob("*.java")] for each in folders), outputs))
        compiled = time.perf_counter()
        caught = dict(zip(students, pool.map(catch, students), strict=True))
    return compiled - start, time.perf_counter() - compiled, caught


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("url")
    parser.add_argument("--students", type=int, default=100)
    parser.add_argument("--sample", type=int, default=6, help="students of the plain side, which is scaled")
    parser.add_argument("--wrong-tests", type=int, help="the setting `faulty.wrong_tests`")
    options = parser.parse_args()
    chance, students = random.Random(1), [f"student{number:03}" for number in range(options.students)]
    with tempfile.TemporaryDirectory() as name:
        files = {f"task/faulty/zone{zone}/Postage.java": write_version(zone) for zone in range(VERSIONS)}
        files |= {f"class/{each}/PostageTest.java": write_tests(chance) for each in students}
        if options.wrong_tests is not None:
            files["task/assignment.yml"] = f"faulty: {{wrong_tests: {options.wrong_tests}}}"
        top = made(Path(name), **files, **{"task/solution/Postage.java": write_version()})
        client = Client(options.url, token=token_of_environment() or "")
        start = time.perf_counter()
        grades = client.grade(top / "task", [top / "class" / each for each in students])
        points = {grade.name: grade.points for grade in grades}
        cluster_s = time.perf_counter() - start
        versions_s, sample_s, caught = time_plain(top, students[: options.sample])
    assert all(points[name] == len(versions) for name, versions in caught.items()), (points, caught)
    plain_s = versions_s + sample_s * len(students) / len(caught)
    sys.stdout.write(
        f"{len(students)} students, {VERSIONS} faulty versions, {sum(points.values()):g} catches\n"
        f"javacluster: {cluster_s:.1f} s\n"
        f"javac and the console launcher on {os.cpu_count()} cores: {plain_s:.1f} s, "
        f"scaled from {len(caught)} students ({plain_s / cluster_s:.1f} times as long)\n"
    )


if __name__ == "__main__":
    main()
