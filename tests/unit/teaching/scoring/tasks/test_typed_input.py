"""Programs with several readers of standard input get a second run, with typed input."""

import pytest

from cluster.api.schemas import RunRequest
from cluster.teaching.scoring.points.responses import CaseResult, ProgramOutcome
from cluster.teaching.scoring.tasks.task import Task
from cluster.teaching.scoring.tasks.typed_input import may_make_several_readers, run_typed_if_failed

READER = "Scanner in = new Scanner(System.in);"


def program(body="", members=""):
    return f"class A {{ {members} public static void main(String[] args) throws Exception {{ {body} }} }}"


@pytest.mark.parametrize(
    ("source", "several"),
    [
        (program(), False),
        (program(READER), False),
        (program(f'if (true) {{ }} {READER} // System.in\n String s = "System.in";'), False),
        (program(f"try ({READER[:-1]}) {{ }}"), False),
        (program("var in = new BufferedReader(new InputStreamReader(System.in));"), False),
        (program(members=f"private static final {READER}"), False),
        (program(f"{READER} {READER}"), True),
        (program(f"while (true) {{ {READER} }}"), True),
        (program("for (;;) n = new Scanner(System.in).nextInt();"), True),
        (program(f"{READER} main(args);"), True),
        (program(members=f"static int ask() {{ {READER} return 1; }}"), True),
        (program(members=READER), True),
        (program() + f"class B {{ void ask() {{ {READER} }} }}", True),
        (program("InputStream in = System.in;"), True),
        (program("IO.readln(); IO.readln();"), False),
        (program(f"{READER} IO.readln();"), True),
    ],
)
def test_only_a_reader_that_is_created_once_rules_a_second_one_out(source, several):
    assert may_make_several_readers([source]) is several


def test_a_jar_may_have_the_other_reader():
    assert may_make_several_readers([program(READER)], has_jars=True)
    assert not may_make_several_readers([program("StdIn.readInt();")], has_jars=True)


def run(*outcomes):
    """Return the verdicts, if the jobs have runs with these verdicts. Each job must be asked for."""
    rounds = run_typed_if_failed(Task(RunRequest(), "file", {}), Task(RunRequest(), "typed", {}))
    next(rounds)
    results = [ProgramOutcome(verdicts[-1], runs=tuple(map(CaseResult, verdicts))) for verdicts in outcomes]
    for result in results[:-1]:
        assert [task.key for task in rounds.send([result])] == ["typed"]
    with pytest.raises(StopIteration) as end:
        rounds.send(results[-1:])
    return [each.verdict for each in end.value.value.runs]


def test_a_pass_counts_from_either_run_and_a_failure_is_that_of_typed_input():
    from_file = ["ok", "runtime_error", "runtime_error"]
    assert run(from_file, ["wrong_answer", "ok", "wrong_answer"]) == ["ok", "ok", "wrong_answer"]


@pytest.mark.parametrize("verdict", ["ok", "compile_error", "worker_lost"])
def test_there_is_no_second_run_if_input_can_change_nothing(verdict):
    assert run([verdict]) == [verdict]
