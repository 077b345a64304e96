"""Problem packages are judged on a real cluster."""

from __future__ import annotations

import hashlib

import pytest

from cluster.client import Client
from cluster.client.errors import Rejected
from cluster.teaching.assignments.folder import read_assignment
from tests.support.teaching.problem_packages import cms, write

CPU = "java.lang.management.ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime()"
CUSTOM = {"problem.yaml": "validation: custom\nlimits: {memory: 256}", ".timelimit": "5"}
SUM = {"data/secret/1.in": "10\n", "data/secret/1.ans": "5 5\n"}


def java(body):
    return (
        "import java.io.*; import java.util.*; public class Main { public static void main(String[] a) "
        f"throws Exception {{ Scanner in = new Scanner(System.in); {body} }} }}"
    )


@pytest.fixture
def grade(shared, tmp_path):
    def grade(files, *bodies):
        assignment = read_assignment(write(tmp_path / "p", files), run_validators=True)
        teams = write(tmp_path / "teams", {f"t{at}/Main.java": java(body) for at, body in enumerate(bodies)})
        return sorted(
            Client(f"http://127.0.0.1:{shared.http_port}").grade(assignment, teams),
            key=lambda each: each.name,
        )

    return grade


def test_a_java_validator_has_the_formats_calling_convention(grade):
    check = "System.exit(in.nextInt() + in.nextInt() == new Scanner(new File(a[0])).nextInt() ? 42 : 43);"
    files = CUSTOM | SUM | {"output_validators/v/Main.java": java(check)}
    grades = grade(files, 'System.out.print("3 7");', 'System.out.print("3 8");', "syntax error")
    assert [(each.judgement.code, each.points) for each in grades] == [("AC", 1), ("WA", 0), ("CE", 0)]
    assert "error" in grades[2].compiler


def test_a_python_validator_gets_whole_outputs_and_uploads_are_deleted(grade, shared):
    check = (
        "import sys\nsys.exit(42 if len(sys.stdin.buffer.read()) == int(open(sys.argv[1]).read()) else 43)"
    )
    files = CUSTOM | SUM | {"data/secret/2.in": "5000000" + " " * 5000, "data/secret/2.ans": ""}
    output = "byte[] b = new byte[in.nextInt()]; b[0] = -1; System.out.write(b); System.out.flush();"
    grades = grade(files | {"output_validators/v.py": check}, output, "")
    assert [each.points for each in grades] == [1, 0]
    with pytest.raises(Rejected) as error:
        Client(f"http://127.0.0.1:{shared.http_port}").delete_upload(
            hashlib.sha256(files["data/secret/2.in"].encode()).hexdigest()
        )
    assert error.value.status == 404


def test_cms_submissions_use_named_files(grade):
    copy = 'try (var out = new PrintWriter("output.txt")) { '
    copy += 'out.print(new Scanner(new File("input.txt")).next()); }'
    grades = grade(
        cms("memory_limit: 256"), copy + "System.exit(0);", "System.out.println(1);", copy + "System.exit(3);"
    )
    assert [(each.judgement.code, each.points) for each in grades] == [("AC", 100), ("WA", 0), ("RTE", 0)]


def test_cms_compares_lines_and_ignores_other_white_space(grade):
    files = cms("memory_limit: 256\ninfile:\noutfile:", 1) | {"output/output0.txt": "a 1\n2\n"}
    outputs = (r" a\t 1\r\n2\n\n", r"a 1 2\n", r"A 1\n2\n", r"\na 1\n2\n")
    grades = grade(files, *(f'System.out.print("{each}");' for each in outputs))
    assert [each.points for each in grades] == [100, 0, 0, 0]


def test_a_package_with_settings_has_a_point_for_each_test_only_by_request(grade):
    files = {"problem.yaml": "limits: {memory: 256}", "data/secret/0.in": "", "data/secret/0.ans": "0"} | SUM
    for settings, points in (("points: 1", (1, 2)), ("title: A", (0, 1))):
        result, _idle = grade(files | {"assignment.yml": settings}, 'System.out.print("5 5");', "")
        assert (result.points, result.points_max) == points, result.trouble


def test_a_run_above_the_time_limit_is_rejected_despite_the_margin(grade):
    files = {"problem.yaml": "limits: {memory: 256}", ".timelimit": "2"} | SUM
    body = f'long end = {CPU} + 2_050_000_000L; while ({CPU} < end); System.out.print("5 5");'
    assert grade(files, body, 'System.out.print("5 5");')[0].judgement.code == "TLE"


INTERACTOR = """import sys
def end(code, text=""):
    open(sys.argv[3] + "judgemessage.txt", "w").write(text)
    sys.exit(code)
number = int(open(sys.argv[1]).read())
print(number, flush=True)
reply = sys.stdin.readline()
if reply.strip() == "flood":
    print("x" * 2_000_000, flush=True)
    sys.stdin.readline()
end(42) if reply.strip() == str(2 * number) else end(43, f"got {reply!r}")
"""


def test_a_native_interactor_is_connected_to_the_submission(grade):
    files = {
        "problem.yaml": "validation: custom interactive\nlimits: {memory: 256}",
        ".timelimit": "1",
        "output_validators/ask.py": INTERACTOR,
        **SUM,
        "data/secret/2.in": "4\n",
        "data/secret/2.ans": "",
    }
    right = "System.out.println(2 * in.nextInt());"
    verdicts = {
        right: "AC",
        "in.nextInt(); System.out.println(20);": "WA",
        "System.out.println(1); while (true);": "WA",
        f"{right} while (true);": "TLE",
        "in.nextInt(); in.nextInt();": "TLE",
        f"{right} System.exit(3);": "RTE",
        "throw new Error();": "RTE",
        "syntax error": "CE",
        'System.out.println("flood"); while (in.hasNext()) in.next();': "JE",
    }
    grades = grade(files, *verdicts)
    assert [each.judgement.code for each in grades] == [*verdicts.values()]
    assert grades[1].tests[1].message == "got '20\\n'"
    assert "flush" in grades[4].tests[0].message
