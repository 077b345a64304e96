"""Turns an assignment into the exercise of a rehearsal, and into its students' code."""

from __future__ import annotations

from pathlib import Path

import attrs

from cluster.api.interactive import INPUT_BYTES_MAX
from cluster.client import Client
from cluster.source.declarations import find_qualified_names, has_entry_point
from cluster.teaching.rehearsal.material import Files, Material
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.points.grades import Grade
from cluster.teaching.scoring.published.version import Version
from cluster.teaching.workloads import assignment as library
from cluster.tools.bench.plain import create_directory
from cluster.tools.load_driver import Log

_LAUNCHER = """import java.util.ArrayList;
import java.util.List;
import java.util.Scanner;

public class Rehearsal {
    public static void main(String[] args) {
        Scanner in = new Scanner(System.in);
        List<Integer> numbers = new ArrayList<>();
        while (numbers.size() < 2) {
            System.out.print("Number " + (numbers.size() + 1) + "? ");
            numbers.add(in.nextInt());
        }
        System.out.printf("%s: %d%n", numbers, numbers.get(0) + numbers.get(1));
    }
}
"""


def prepare(client: Client, folder: Path | None, cpu_s: int | None, log: Log) -> tuple[Version, Material]:
    """Verify an assignment, by default that of the benchmarks without its Checkstyle, and with `cpu_s`.

    It logs the advice of `publish` on the time limit, as endless loops take most of an exam's CPU time.

    Raises:
        ConfigError: `publish` would refuse it, or it has no code for the students.
    """
    if folder is None:
        settings = f"limits: {{cpu_s: {cpu_s}}}\n" if cpu_s else ""
        with create_directory(library.make_folder(settings)) as directory:
            return prepare(client, directory, None, log)
    read: list[Assignment] = []
    grades: list[Grade] = []
    version, _warnings = client.prepare_exercise(folder, on_read=read.append, on_verified=grades.append)
    for grade in grades:
        for line in client.advise_time_limit(grade):
            log(line)
    return version, select_material(read[0], version)


def select_material(assignment: Assignment, version: Version) -> Material:
    """Give the students the solution, or else the starter code, and the input of the first test."""
    locked = _read_sources(version, locked=True)
    solution = contents_of(assignment.solution).sources
    supplied = {*locked, *assignment.tests}
    own = {name: text for name, text in solution.items() if name not in supplied}
    # Checkstyle may object to the comment that makes each submission unique.
    has_known_points = bool(own) and version.rubric.assignment.style is None
    sources = own or _read_sources(version, locked=False)
    material = Material(sources, points=version.points_max if has_known_points else None)
    if not any(map(has_entry_point, (sources | locked).values())):
        return attrs.evolve(material, launcher={"Rehearsal.java": _LAUNCHER})
    names = set().union(*map(find_qualified_names, (sources | locked).values()))
    material = attrs.evolve(material, has_windows=bool(names & {"java.awt", "javax.swing"}))
    case = next((case for case in version.rubric.assignment.cases if case.call is None), None)
    if case is None:
        return material
    first, line_end, rest = case.stdin[:INPUT_BYTES_MAX].decode(errors="ignore").partition("\n")
    inputs = tuple(filter(None, (first + line_end, rest)))
    return attrs.evolve(material, main_class=case.main_class, args=case.args, inputs=inputs)


def _read_sources(version: Version, *, locked: bool) -> Files:
    files = (file for file in version.files if file.locked == locked and file.name.endswith(".java"))
    return {file.name: file.content.decode(errors="replace") for file in files}
