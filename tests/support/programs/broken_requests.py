"""Random requests with broken sources, for the compiler and the analyzer."""

from __future__ import annotations

import re
from collections.abc import Sequence
from random import Random

from cluster.java.compile.warmup_sources import PROGRAMS
from cluster.java.vm.protocol import CompilerOptions
from cluster.wire.jobs import Program, Source, Support
from cluster.wire.queries import Cursor, Query
from tests.support.programs.beginner_errors import COMMON, COMPACT, FURTHER

NEIGHBOURS = (
    "class Exam { static int secret() { return 1; } class Inner {} Object o = new Object() {}; int x = y; }",
    "class Exam { int other() { return Exam.secret(); } Exam.Inner inner; Exam$1 anonymous; }",
    "class Main { int n = Exam.secret(); Exam$Inner inner; $Primer primer; }",
    "package school.exam; public class Answer { public static final int N = 42; }",
    "import school.exam.*; import school.*; class Main { int n = school.exam.Answer.N; }",
    "class String { int secret; } class Object {} class Main { int n = new String().secret; }",
    "package java.util; public class ArrayList { public int secret; }",
    "package java.lang; public class Secret extends Secret {}",
    "class Main { int n = new java.util.ArrayList<String>().secret; Secret s; java.util.Missing m; }",
    "class A extends B {} class B extends A implements Comparable<A> {} class C<T extends T> extends C.D {}",
    "class Main { java.util.Map$Entry<?, ?> a; java.util.HashMap$Node b; java.time.Clock$SystemClock c; }",
    "import sun.nio.ch.*; class Main { jdk.internal.misc.VM vm; sun.misc.Unsafe unsafe; java.util u; }",
    "class Main { Integer n = new Integer(1); void f(java.util.List l) { l.add(new java.util.Date()); } }",
    "class Main { int f(Object o) { return switch (o) { case String s -> s.length(); default -> 0; }; } }",
    "final class Main implements java.lang.constant.ConstantDesc, java.util.List<int> { Main m = () -> 1; }",
    "import java.awt.*; import java.util.*; class Main extends Point { List list = Color.RED; }",
)
"""Sources that declare or damage something, and sources that would notice it."""

TEXTS = (
    *NEIGHBOURS,
    *(source.text for source in PROGRAMS * 10),
    *(case.source for case in (COMMON | FURTHER).values()),
    COMPACT,
)

_TEST = Source(
    "MainTest.java",
    "import org.junit.jupiter.api.*;\n"
    "class MainTest { @Test void runs() { Main.main(null); Assertions.assertEquals(1, Exam.secret()); } }",
)
_MODULES = (
    "module exam { requires java.sql; }",
    "module java.sql {}",
    "module exam { exports school.exam; }",
)
_SUPPORT = Support((Source("Exam.java", NEIGHBOURS[0]), Source("Answer.java", NEIGHBOURS[3])))
_TOKEN = re.compile(r"\w+|\S")

COMMON_OPTIONS = (CompilerOptions(), CompilerOptions(support=_SUPPORT))
RARE_OPTIONS = (
    CompilerOptions(libraries=("junit5",), own=1, trusted_key="exam"),
    CompilerOptions(lint=("all",), werror=True),
    CompilerOptions(release=8),
    CompilerOptions(release=17, lint=("all",)),
    CompilerOptions(preview=True, parameters=True),
)


def make_request(text: str, options: CompilerOptions, random: Random) -> Program:
    """Return a compilation, or a query for diagnostics or completions, with up to two typos in the text."""
    for _ in range(random.choice((0, 1, 1, 1, 2))):
        text = _mistype(text, random)
    sources = [_TEST] if options.own > 0 else []
    cursor = Cursor(len(sources), _choose_offset(text, random))
    sources.append(Source("", text))
    if random.random() < 0.02:
        sources.append(Source("module-info.java", random.choice(_MODULES)))
    query = random.choice((None, Query(), Query(cursor)))
    return Program(tuple(sources), options=options, query=query)


def make_requests(texts: Sequence[str], count: int, random: Random) -> list[Program]:
    """Return requests in random order. One rare set of options at a time keeps the contexts long-lived."""
    return [
        make_request(random.choice(texts), random.choice((*COMMON_OPTIONS, rare)), random)
        for rare in RARE_OPTIONS
        for _ in range(count // len(RARE_OPTIONS))
    ]


def _mistype(text: str, random: Random) -> str:
    tokens = list(_TOKEN.finditer(text))
    if random.random() < 0.7:  # most other changes stop javac in its parser
        tokens = [token for token in tokens if token[0].isidentifier()]
    token = random.choice(tokens)
    similar = [other[0] for other in tokens if other[0].istitle() == token[0].istitle()]
    replacement = random.choice((token[0][:-1], random.choice(similar)))
    return text[: token.start()] + replacement + text[token.end() :]


def _choose_offset(text: str, random: Random) -> int:
    ends = [found.end() for found in re.finditer(r"\.|\b[A-Z]", text)]
    before = text[: random.choice(ends or [0])]
    return len(before.encode("utf-16-le")) // 2
