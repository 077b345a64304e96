"""Diagnostics and completion in a real, sandboxed analyzer (Q1, Q3). `‸` marks the cursor."""

from __future__ import annotations

import os
import signal
from contextlib import suppress

import psutil
import pytest
from msgspec.structs import replace

from cluster.java.jdk.find import find
from cluster.wire.jobs import Options, Program, Source, Verdict
from cluster.wire.queries import Cursor, Query
from tests.support.engine.java_driver import JavaDriver
from tests.support.programs.beginner_errors import COMMON

MAIN = """import java.util.*;
import static java.lang.Math.*;
public class Main {
    enum Colour { RED, GREEN }
    static int total;
    int size;
    static <T extends Comparable<T>> void work(T item, List<String> names, int[] numbers, Colour colour) {
        Account account = new Account();
        %s
        total = 3;
        int later = 1;
    }
}
"""
ACCOUNT = "public class Account { private int secret; public void deposit(int amount) { } }"


@pytest.fixture(scope="module")
def worker(tmp_path_factory, words_jar):
    """A runner of its own, because the analyzer outlives a test."""
    libraries = {"libraries": {"words": [str(words_jar)]}}
    driver = JavaDriver(tmp_path_factory.mktemp("assist"), slots=1, java=libraries)
    assert driver.start.started, driver.start.text
    assert not find_analyzers(driver), "an idle worker has none"
    yield driver
    left = find_analyzers(driver)
    assert driver.stop() == 0
    assert not any(process.is_running() for process in left)


def find_analyzers(worker):
    analyzers = []
    for pid in worker.jvms():
        with suppress(psutil.NoSuchProcess):  # a JVM of the pool can end meanwhile
            process = psutil.Process(pid)
            if "javacluster.internal.Analyzer" in process.cmdline():
                analyzers.append(process)
    return analyzers


def build(files, **options):
    texts = list(files.values())
    cursors = [
        Cursor(n, len(t[: t.index("‸")].encode("utf-16-le")) // 2) for n, t in enumerate(texts) if "‸" in t
    ]
    sources = tuple(Source(name, text.replace("‸", "")) for name, text in files.items())
    return Program(sources, options=Options(**options), query=Query(*cursors))


def query(worker, files, **options):
    outcome = worker.outcome(build(files, **options))
    assert outcome.query is not None, outcome
    return outcome.query


def complete(worker, line):
    return query(worker, {"Main.java": MAIN % line, "Account.java": ACCOUNT}).completions


@pytest.mark.parametrize(
    ("line", "offered", "hidden"),
    [
        ("names.‸", "add size stream toString", "of secret clone"),
        ("account.‸", "deposit", "secret"),
        ("System.out.pri‸", "print println printf", "append"),
        ("Integer.‸", "MAX_VALUE parseInt class", "intValue"),
        ("if (numbers.‸", "length clone", "size"),
        ("for (int i = 0; i < names.get(0).le‸", "length", ""),
        ("item.comp‸", "compareTo", ""),
        ("names.stream().map(each -> each.toU‸)", "toUpperCase", ""),
        ("names.forEach(System.out::print‸);", "println", ""),
        ("int sum = ‸", "account names total work sqrt PI", "size later this"),
        ("if (item instanceof String text && te‸", "text", ""),
        ("switch (colour) { case ‸ }", "RED GREEN", "total"),
        ("Map<String, Acc‸> map = null;", "Account", ""),
        ("var in = new Sca‸", "Scanner", ""),
        ("java.util.concurrent.‸", "atomic TimeUnit", ""),
        ("Files.readAll‸", "readAllLines", ""),
        ("ret‸", "return", ""),
        ('String é = "😀"; é.isE‸mp', "isEmpty", ""),
    ],
)
def test_completion_offers_what_is_visible_at_the_cursor(worker, line, offered, hidden):
    names = {each.name for each in complete(worker, line)}
    assert names >= set(offered.split())
    assert not names & set(hidden.split())


@pytest.mark.parametrize(
    ("line", "first"),
    [
        ("System.out.‸", "println print printf"),
        ('"".su‸', "substring"),
        ('"".‸', "length charAt"),
        ("names.‸", "add"),
        ("new Vector<String>().s‸", "size"),  # by the counts of its supertypes
        ("new Scanner(System.in).ne‸", "nextLine nextInt"),
        ("Integer.pa‸", "parseInt"),
        ("new ArrayList<String>() { void zip() { } }.‸", "zip add"),
        ("St‸", "String StringBuilder"),
        ("new Ha‸", "HashMap HashSet"),
    ],
)
def test_completion_ranks_own_members_first_and_then_common_names(worker, line, first):
    names = list(dict.fromkeys(each.name for each in complete(worker, line)))
    assert names[: len(first.split())] == first.split()


@pytest.mark.parametrize("line", ["// names.‸", 'String text = "names.‸";', "int cou‸", "double x = 1.‸"])
def test_nothing_is_offered_where_no_name_is_used(worker, line):
    assert complete(worker, line) == ()


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("import java.ut‸\nclass A { }", "util"),
        ("import java.util.Sca‸\nclass A { }", "Scanner"),
        ("import static java.lang.Math.sq‸;\nclass A { }", "sqrt"),
        ("class A {\n private Str‸\n void f() { } }", "String"),
        ("class A {\n @Over‸\n public String toString() { return null; } }", "Override"),
        ("class A extends Thr‸\n", "Thread"),
        ("class A { int size; void f() { this.‸", "size"),
        ("pub‸", "public"),
        ("class A {\n public St‸\n return null; } }", "String"),
        ("import java.util.Map.*; class A { Ent‸ }", "Entry"),
        ("import static java.lang.Math.max; class A { int i = ma‸ }", "max"),
        ("class A<Item> { void f() { class Local { } Loc‸ } }", "Local"),
        ("class A<Item> { It‸ }", "Item"),
        ("class A { void f() { new Thread() { int own; public void run() { ow‸ } }; } }", "own"),
    ],
)
def test_completion_works_in_declarations_and_unfinished_files(worker, text, name):
    assert name in [each.name for each in query(worker, {"A.java": text}).completions]


def test_completions_have_signatures_and_imports(worker):
    assert [each.detail for each in complete(worker, "account.dep‸")] == ["(int amount): void"]
    assert complete(worker, "names.get‸")[0].detail.endswith("): String")
    assert [each.imported for each in complete(worker, "ArrayLis‸")] == [""]
    text = "import java.awt.List; import java.util.*; class A { List‸ }"
    first = query(worker, {"A.java": text}).completions[0]
    assert (first.name, first.detail, first.imported) == ("List", "java.awt", "")
    assert complete(worker, "LocalDat‸")[0].imported == "java.time.LocalDate"


def test_diagnostics_have_ranges_and_import_candidates(worker):
    text = (
        'class A {\r\n\tString s = "😀"; List<Shape> x; Words w;\r\n int i = Objects.hashCode(new int[0]); }'
    )
    found = query(worker, {"A.java": text, "art/Shape.java": "package art; public class Shape { }"})
    assert {each.imports[0]: (each.line, each.column, each.end_column) for each in found.diagnostics} == {
        "java.util.List": (2, 19, 23),
        "art.Shape": (2, 24, 29),
        "lib.Words": (2, 34, 39),
        "java.util.Objects": (3, 10, 17),
    }


@pytest.mark.parametrize(
    ("files", "options"),
    [
        ({"A.java": "class A { int f() { int x; return x } }"}, {}),
        ({"A.java": "class A { int f() { int x; x++; } }", "B.java": "public class C { A a = 1; }"}, {}),
        ({"A.java": "class A { int[] big = {" + "1000," * 12000 + "}; }"}, {}),
        ({"A.java": "class A { java.util.List raw; }"}, {"lint": ("all",), "werror": True}),
        ({"A.java": "record A() { }"}, {"release": 11}),
        ({"A.java": "class A { }"}, {"release": 5}),
        ({"A.java": "class A { int i = new lib.Words().say(); }"}, {"libraries": ("words",)}),
        ({"A.java": "class A { lib.Words words; javacluster.internal.Analyzer own; }"}, {}),
        ({"A.java": "import lombok.Data; class A { }"}, {}),
    ],
)
def test_diagnostics_are_those_of_a_run(worker, files, options):
    run = worker.outcome(replace(build(files, **options), query=None)).compilation.diagnostics
    found = query(worker, files, **options).diagnostics
    assert found
    assert [(each.file, each.line, each.code, each.message) for each in found] == [
        (each.file, each.line, each.code, each.message) for each in run if each.severity != "note"
    ]


@pytest.mark.parametrize("name", COMMON)
def test_diagnostics_appear_for_just_those_beginners_errors_that_do_not_compile(worker, name):
    found = query(worker, {"Main.java": COMMON[name].source})
    assert bool(found.diagnostics or found.hints) == bool(COMMON[name].words), found


def test_a_query_leaves_nothing_for_the_next(worker):
    private = "package secret; public class Hidden { public static class Inner { } }"
    for _ in range(2):
        assert query(worker, {"Hidden.java": private, "Plain.java": "class Plain { }"}).diagnostics == ()
        found = query(worker, {"A.java": "import secret.*; class A { Hidden h; }", "B.java": "class B { }"})
        assert "compiler.err.doesnt.exist" in [each.code for each in found.diagnostics]
        assert not any(each.imports for each in found.diagnostics)
        assert query(worker, {"Hidden.java": private, "B.java": "class B { secret.‸ }"}).completions
        assert not query(worker, {"B.java": "class B { secret.‸ }"}).completions


def test_a_compact_source_file_needs_no_imports(worker):
    if int(find("").version.partition(".")[0]) < 25:
        pytest.skip("needs JDK 25")
    found = query(worker, {"A.java": "void main() {\n var list = new ArrayLis‸\n}"}).completions
    assert [(each.name, each.imported) for each in found] == [("ArrayList", "")]
    assert query(worker, {"A.java": "void main() { IO.printl‸ }"}).completions[0].name == "println"


def test_the_analyzer_survives_deep_nesting_and_is_replaced_after_a_kill(worker):
    deep = "class A { int i = " + "(" * 50_000 + "1" + ")" * 50_000 + "; }"
    assert worker.outcome(build({"A.java": deep})).verdict is Verdict.COMPILE_ERROR
    (process,) = find_analyzers(worker)
    os.kill(process.pid, signal.SIGKILL)
    outcomes = [worker.outcome(build({"A.java": "class A { }"})) for _ in range(2)]
    assert outcomes[-1].verdict is Verdict.OK


def test_diagnostics_name_a_main_that_a_run_would_refuse(worker):
    source = Source("Main.java", "class Main {\n    private void main(String[] args) {\n    }\n}")
    (hint,) = query(worker, {source.name: source.text}).hints
    assert (hint.code, hint.line) == ("wrong_main", 2)
    assert worker.outcome(Program((source,))).compilation.hints == (hint,)
    started = "class Start { public static void main(String[] args) { } }"
    assert query(worker, {source.name: source.text, "Start.java": started}).hints == ()
    assert query(worker, {"Account.java": ACCOUNT}).hints == ()


def test_an_error_in_bare_statements_has_the_authors_range(worker):
    source = 'var a = "😀"; void f() { g(a); } f();\nint b = missing;'
    found = query(worker, {"Main.java": source}, statements=True).diagnostics
    ranges = [(each.line, each.column, each.end_line, each.end_column) for each in found]
    assert sorted(ranges) == [(1, 28, 1, 29), (2, 9, 2, 16)]


@pytest.mark.parametrize(
    ("source", "offered"),
    [
        ('var text = "😀";\ntext.isE‸\nvoid f() {}', "isEmpty"),
        ("int total = 1;\nvoid f() { tot‸ }", "total"),
        ("int twice(int x) { return total * x; }\nint total = tw‸;", "twice"),
    ],
)
def test_completion_works_in_bare_statements(worker, source, offered):
    completions = query(worker, {"Main.java": source}, statements=True).completions
    assert offered in {each.name for each in completions}
