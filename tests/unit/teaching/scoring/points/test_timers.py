"""The drivers that read a clock."""

import pytest

from cluster.teaching.scoring.points.guesses import find_timed_driver
from tests.support.teaching.fake_solution import prepare

DRIVER = "class Demo { public static void main(String[] a) { %s } }"
PROVIDED = "provided_files: [Demo.java]\n"


@pytest.mark.parametrize(
    ("code", "settings", "is_timed"),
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
def test_a_started_driver_that_reads_a_clock_is_found(tmp_path, code, settings, is_timed):
    files = {"Demo.java": DRIVER % code, "1.in": "", "1.out": "fast"}
    assignment, _solution = prepare(tmp_path, None, files, settings)
    assert find_timed_driver(assignment, assignment.cases[0]) == ("Demo.java" if is_timed else "")
