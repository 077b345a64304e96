"""A job that watches files reports which ones the program and its tests have used."""

from msgspec import UNSET

from cluster.wire.file_uses import UNLISTED
from cluster.wire.jobs import DataFile, Input, Options, Program, Source
from tests.support.programs.file_uses import check_file_uses

READER = """import java.io.*; public class Main { public static void main(String[] names) throws Exception {
    for (String name : names) if (new File(name).exists())
        Main.class.getResourceAsStream(name).close(); } }"""


def run(java, *names, watches_files=True):
    program = Program(
        (Source("Main.java", READER),),
        inputs=tuple(Input(args=tuple(each)) for each in names),
        files=(DataFile("a.txt", b""), DataFile("b.txt", b"")),
        options=Options(watches_files=watches_files),
    )
    return java.outcome(program).runs


def test_unit_tests_list_the_uses_of_the_program_and_of_the_tests(java):
    check_file_uses(java)


def test_each_run_lists_its_own_uses(java):
    runs = run(java, ["a.txt", "a.txt"], ["../c.txt", "/c.txt"], [])
    assert [{(use.kind, use.path, use.file, use.line) for use in each.file_uses} for each in runs] == [
        {("examined", "a.txt", "Main.java", 2), ("read", "a.txt", "Main.java", 3)},
        {("missing", "../c.txt", "Main.java", 2)},
        set(),
    ]
    assert run(java, ["a.txt"], watches_files=False)[0].file_uses is UNSET


def test_full_list_says_that_it_is_incomplete(java):
    (result,) = run(java, map(str, range(1000)))
    assert (result.verdict, result.file_uses[-1]) == ("ok", UNLISTED)
