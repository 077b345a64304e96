"""`python -m tests.manual.submit_latency URL`: Submit with ten JUnit tests, beside the same `/v1/run`.

Hidden tests, which this exercise lacks, can need a second job.
"""

import statistics
import sys
import tempfile
import time
from pathlib import Path

from cluster.client import Client
from cluster.teaching.api.exercises import Enrolment
from cluster.teaching.client.exercises import Link, StudentClient

PAIRS = 40
WARM_UP = 8
PAUSE_S = 0.5
"""The cluster is idle before each request, and has started its next JVM."""

SOLUTION = "public class Twice { static final int SALT = %d; static int of(int n) { return 2 * n; } }"
TESTS = "import static org.junit.jupiter.api.Assertions.*; import org.junit.jupiter.api.*; class TwiceTest {"
TESTS += "".join(f"@Test void of{n}() {{ assertEquals({2 * n}, Twice.of({n})); }}" for n in range(10)) + "}"


def measure(send, *arguments, **keywords):
    time.sleep(PAUSE_S)
    began = time.perf_counter()
    assert send(*arguments, **keywords).points == 10
    return time.perf_counter() - began


def main(url):
    client = Client(url)
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "solution").mkdir()
        Path(folder, "solution/Twice.java").write_text(SOLUTION % 0)
        Path(folder, "TwiceTest.java").write_text(TESTS)
        exercise = client.exercises.publish("submit-latency", client.prepare_exercise(folder)[0])
    students = client.exercises.enrol(exercise.id, [Enrolment(id=str(at)) for at in range(WARM_UP + PAIRS)])
    unit_tests = {"files": {"TwiceTest.java": TESTS}, "protected": True}
    pairs = []
    for at, student in enumerate(students, 1):
        submit = StudentClient(str(Link(url, exercise.id, student.credential))).submit
        run_s = measure(client.run, files={"Twice.java": SOLUTION % -at}, unit_tests=unit_tests, fresh=True)
        pairs.append((run_s, measure(submit, {"Twice.java": SOLUTION % at}, wait_s=30)))
    client.exercises.delete(exercise.id)
    run_s, submit_s = map(statistics.median, zip(*pairs[WARM_UP:], strict=True))
    print(f"/v1/run {run_s * 1000:.0f} ms, Submit {submit_s * 1000:.0f} ms: {submit_s / run_s:.2f} times")


if __name__ == "__main__":
    main(sys.argv[1])
