"""The warning about a driver that reads a clock."""

import pytest

from cluster.errors import ConfigError
from cluster.teaching.assignments.steps.solution_checks import check_repeatable
from cluster.teaching.assignments.steps.solution_outputs import complete_cases
from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.model.settings import JavaSettings
from tests.support.fake_solution import finish, prepare

DRIVER = "class Demo { public static void main(String[] a) { %s } }"
PROVIDED = "provided_files: [Demo.java]\n"
WARNING = "the driver Demo.java reads a clock"


@pytest.mark.parametrize(
    ("code", "settings", "warns"),
    [
        ("System.nanoTime();", PROVIDED + "main_class: Demo", True),
        ("Instant.now();", PROVIDED + "main_class: {'1': Demo}", True),
        ("System.currentTimeMillis();", PROVIDED, True),
        ("Thread work = start(); work.join(700);", PROVIDED, True),
        ("Thread work = start(); work.join(Duration.ofSeconds(1));", PROVIDED, True),
        ("Thread.sleep(700);", PROVIDED, True),
        ("lock.wait(700);", PROVIDED, True),
        ("result.get(1, TimeUnit.SECONDS);", PROVIDED, True),
        ("done.awaitNanos(7);", PROVIDED, True),
        ("LockSupport.parkUntil(7);", PROVIDED, True),
        ("new Timer().schedule(stop, 700);", PROVIDED, True),
        ("Thread work = start(); work.join(); lock.wait(); String.join(a[0], a);", PROVIDED, False),
        ("party.join(ann); list.remove(1); week.schedule(exam);", PROVIDED, False),
        ('print("nanoTime");', PROVIDED, False),
        ("System.nanoTime();", PROVIDED + "main_class: Kiln", False),
        ("System.nanoTime();", "student_files: [Demo.java]", False),
    ],
)
def test_started_driver_that_reads_a_clock_gets_a_warning(tmp_path, code, settings, warns):
    files = {"Demo.java": DRIVER % code, "1.in": "", "1.out": "fast"}
    assignment, _solution = prepare(tmp_path, None, files, settings)
    assignment = finish(complete_cases(assignment, Environment(JavaSettings(), "", 100)))
    assert (WARNING in "".join(assignment.warnings)) == warns


def test_refusal_of_a_varying_output_names_the_drivers_clock(tmp_path):
    outputs = [b"fast", b"slow"]
    files = {"Demo.java": DRIVER % "System.nanoTime();", "1.in": ""}
    assignment, solution = prepare(tmp_path, lambda *_: outputs.pop(), files, PROVIDED + "main_class: Demo")
    runs = [finish(solution.run(assignment, assignment.cases, repeat)) for repeat in range(2)]
    with pytest.raises(ConfigError, match=WARNING):
        check_repeatable(assignment, *runs)
