"""Entry points: the rules, tested on classes from javac, and the parser, tested on any bytes."""

from __future__ import annotations

import io
import struct
import subprocess
import tracemalloc
import zipfile
from collections.abc import Callable

import pytest
from hypothesis import given
from hypothesis import strategies as st

from twisted.internet.defer import Deferred
from twisted.internet.task import Clock

from cluster.java.compile import entry_point
from cluster.java.compile.cache import key_of
from cluster.java.compile.classfile import ClassFile, MalformedClass, parse
from cluster.java.compile.entry_errors import NoEntry
from cluster.java.compile.entry_finder import EntryFinder
from cluster.java.compile.entry_point import Entry, Search
from cluster.java.execution.support_files import provides
from cluster.java.vm.protocol import SUCCEEDED, CompilerResponse
from cluster.wire.jobs import DataFile, Options, Source, Support
from tests.support.engine.plain_javac import compile_each

pytestmark = pytest.mark.exhaustive

MAIN = "public static void main(String[] a) {}"
RUN = 'public String run() { return ""; }'

Compile = Callable[[str], list[bytes]]


@pytest.fixture(scope="module")
def compiled(tmp_path_factory: pytest.TempPathFactory) -> Compile:
    """Compile all sources in one JVM; return a function that gives the classes of one, as for Java 17."""
    texts = [
        *(text for text, _, _ in FOUND),
        *(text for text, _, _ in MISSING),
        *(text for text, _ in NEARLY),
        *(text for text, _, _ in MEANT),
        *(f"class {name} {{ {MAIN} }}" for name in ("Any", "Main")),
        *map(short, SHORT),
        *(text for text, _, _ in EXPECTED),
    ]
    files = [("Main.java" if "class Main" in text else "Any.java", text) for text in texts]
    made = compile_each(tmp_path_factory.mktemp("sources"), files)
    assert {told for told, _ in made} == {""}
    classes = {text: _of_release(found, 17) for text, (_, found) in zip(texts, made, strict=True)}
    return classes.__getitem__


def choose(classes, wanted="", files=("",), beside=(), **search):
    return entry_point.choose(classes, Search(wanted, **search), files, beside)


def short(members: str) -> str:
    """Return the source of a class `Main` with these members."""
    return f"class Main {{ {members} }}"


@pytest.fixture(scope="module")
def sample(tmp_path_factory: pytest.TempPathFactory) -> bytes:
    """One class file with a bit of everything."""
    directory = tmp_path_factory.mktemp("sample")
    text = "public class Main { long l = 1L << 40; double d = .5; Runnable r = () -> {}; class In {} %s }"
    (directory / "Main.java").write_text(text % MAIN)
    subprocess.run(["javac", "-proc:none", "-d", str(directory), str(directory / "Main.java")], check=True)
    return (directory / "Main.class").read_bytes()


FOUND = [
    (f"public class Main {{ {RUN} }}", "", Entry("Main", "run")),
    (f"public class Main {{ {MAIN} }}", "", Entry("Main", "main")),
    (f"public class Main {{ {MAIN} {RUN} }}", "", Entry("Main", "main")),
    (f"public class Any {{ {RUN} }} class B {{ {MAIN} }}", "", Entry("B", "main")),
    (f"public class Any {{ {RUN} }} class B {{ {MAIN} }}", "Any", Entry("Any", "run")),
    (f"public class Main {{ {MAIN} {RUN} }}", "Main", Entry("Main", "main")),
    (f"public class Main {{ {RUN} }}", "Main", Entry("Main", "run")),
    (f"class Any {{ {MAIN} }} class B {{}}", "", Entry("Any", "main")),
    (f"class Any {{ {MAIN} }} public class Main {{ {MAIN} }}", "", Entry("Main", "main")),
    (f"class Any {{ {MAIN} }} public class Main {{ }}", "", Entry("Any", "main")),
    (f"class A {{ {MAIN} }} class B {{ {MAIN} }}", "B", Entry("B", "main")),
    (f"package p.q; public class Main {{ {MAIN} }}", "", Entry("p.q.Main", "main")),
    (f"package p.q; public class Main {{ {MAIN} }}", "p/q/Main", Entry("p.q.Main", "main")),
    (f"interface Any {{ {MAIN} }}", "", Entry("Any", "main")),
    (f"enum Any {{ ONE; {MAIN} }}", "", Entry("Any", "main")),
    (f"record Any(int x) {{ {MAIN} }}", "", Entry("Any", "main")),
    (f"class Any {{ static class In {{ {MAIN} }} }}", "", Entry("Any$In", "main")),
    (f"class Any {{ static class In {{ {MAIN} }} }}", "Any.In", Entry("Any$In", "main")),
    (f"public class Main {{ {MAIN} static class In {{ {MAIN} }} }}", "", Entry("Main", "main")),
    (f"class Base {{ {MAIN} }} public class Main extends Base {{}}", "", Entry("Main", "main")),
    (f"abstract class Base {{ {RUN} }} public class Main extends Base {{}}", "", Entry("Main", "run")),
    (f"public class Main {{ private Main() {{}} {RUN} {MAIN} }}", "", Entry("Main", "main")),
    (f"public class Main {{ public Main(int x) {{}} {RUN} {MAIN} }}", "", Entry("Main", "main")),
]


@pytest.mark.parametrize(("text", "wanted", "expected"), FOUND)
def test_the_entry_point_follows_the_rules(
    compiled: Compile, text: str, wanted: str, expected: Entry
) -> None:
    assert choose(compiled(text), wanted) == expected


@pytest.mark.parametrize(
    ("text", "wanted", "others"),
    [
        (f"public class Main {{ {MAIN} {RUN} }}", "", ()),
        (f"public class Main {{ {MAIN} {RUN} }}", "Main", ()),
        (f"class Any {{ {MAIN} }} public class Main {{ {MAIN} }}", "", ("Any",)),
        (f"class A {{ {MAIN} }} class B {{ {MAIN} }}", "B", ()),
        (f"public class Main {{ {MAIN} static class In {{ {MAIN} }} }}", "", ("Main$In",)),
        (f"class Base {{ {MAIN} }} public class Main extends Base {{}}", "", ()),
        (f"class Main {{ {MAIN} }} class Sub extends Main {{}}", "", ()),
    ],
)
def test_each_main_that_was_passed_over_is_listed(compiled, text, wanted, others):
    assert choose(compiled(text), wanted).other_mains == others


def test_the_contract_of_compileandrun_prefers_run(compiled):
    both = choose(compiled(f"public class Main {{ {MAIN} {RUN} }}"), prefers_run=True)
    assert (both, both.other_mains) == (Entry("Main", "run"), ("Main",))
    apart = compiled(f"public class Any {{ {RUN} }} class B {{ {MAIN} }}")
    assert choose(apart, prefers_run=True) == Entry("Any", "run")


def test_the_rules_are_those_of_the_jdk_and_not_of_the_release_that_it_compiles_for(compiled):
    assert choose(compiled(short("void main() {}")), jdk=25) == Entry("Main", "main")


MEANT = [
    (f"class Any {{ {MAIN} }} class Main {{ {MAIN} }}", ("",), "Main"),
    (f"class Main {{ {MAIN} }} class Sub extends Main {{}}", ("",), "Main"),
    (f"class Base {{ {MAIN} }} class Main extends Base {{}}", ("",), "Main"),
    (f"class Any {{ {MAIN} }} class Sub extends Any {{}}", ("",), "Any"),
    (f"class Any {{ {MAIN} }} class B {{ {MAIN} }}", ("Any.java",), "Any"),
    (f"class A {{ {MAIN} }} class Main {{ {MAIN} }} class Any {{ {MAIN} }}", ("p/Any.java",), "Any"),
    (f"class A {{ static class Main {{ {MAIN} }} static class In {{ {MAIN} }} }}", ("",), "A$Main"),
]


@pytest.mark.parametrize(("text", "files", "meant"), MEANT)
def test_of_several_classes_the_one_that_is_meant_starts(
    compiled: Compile, text: str, files: tuple[str, ...], meant: str
) -> None:
    assert choose(compiled(text), files=files) == Entry(meant, "main")


def test_a_class_beside_the_program_starts_only_if_it_is_named(compiled: Compile) -> None:
    own, beside = (compiled(f"class {name} {{ {MAIN} }}") for name in ("Any", "Main"))
    assert choose(own, beside=[*beside, b"no class"]) == Entry("Any", "main")
    assert choose(own, "Main", beside=beside) == Entry("Main", "main")
    assert isinstance(choose([], beside=beside), NoEntry)


def test_the_program_goes_before_files_that_were_sent_along(compiled: Compile) -> None:
    """A source without a name is the program; `Main` of a file beside it is a helper."""
    program, helper = (compiled(f"class {name} {{ {MAIN} }}") for name in ("Any", "Main"))
    assert choose([*helper, *program], files=("", "Main.java")) == Entry("Any", "main")
    assert choose([*helper, *program], files=("Any.java", "Main.java")) == Entry("Main", "main")
    assert choose(helper, files=("", "Main.java")) == Entry("Main", "main")


EXPECTED = [
    (f"public class Any {{ {MAIN} }} class Tests {{ {MAIN} }}", "Tests", Entry("Tests", "main")),
    (f"public class Main {{ {RUN} {MAIN} }}", "Main", Entry("Main", "main")),
    (f"public class Main {{ {RUN} }} class B {{ {MAIN} }}", "Main", Entry("Main", "run")),
    (f"class Base {{ {MAIN} }} public class Main extends Base {{ {RUN} }}", "Main", Entry("Main", "main")),
    (f"public class Any {{ {MAIN} }} class B {{}}", "B", "'B' offers no entry point"),
    (
        f"public class Main {{ {RUN} static void main(String[] a) {{}} }}",
        "Main",
        "'main' must be public",
    ),
    (f"public class Any {{ {RUN} {MAIN} }}", "Main", Entry("Any", "main")),
    (f"public class Any {{ {RUN} }}", "Main", Entry("Any", "run")),
    (f"public class Any {{ {RUN} }} class B {{ {MAIN} }}", "Main", Entry("B", "main")),
    (f"public class Any {{ {MAIN} static class B {{ {MAIN} }} }}", "B", Entry("Any", "main")),
    (f"package p; public class Any {{ {MAIN} }} class B {{ {MAIN} }}", "B", Entry("p.B", "main")),
]


@pytest.mark.parametrize(("text", "expected", "result"), EXPECTED)
def test_no_class_replaces_the_expected_one_and_main_comes_before_run(compiled, text, expected, result):
    chosen = choose(compiled(text), expected=expected)
    assert chosen == result if isinstance(result, Entry) else result in chosen.message


def test_a_named_class_goes_before_the_expected_one(compiled):
    classes = compiled(f"public class Any {{ {RUN} {MAIN} }}") + compiled(f"class Main {{ {MAIN} }}")
    assert choose(classes, "Any", expected="Main") == Entry("Any", "main")
    assert "'Absent' is not among" in choose(classes, "Absent", expected="Main").message


def test_the_expected_class_may_be_beside_the_program(compiled):
    own, beside = (compiled(f"class {name} {{ {MAIN} }}") for name in ("Any", "Main"))
    assert choose(own, beside=beside, expected="Main") == Entry("Main", "main")


def test_the_expected_class_may_inherit_main_from_a_jar(compiled):
    classes = compiled(f"class Base {{ {MAIN} }} public class Main extends Base {{ {RUN} }}")
    without_base = [data for data in classes if parse(data).name == "Main"]
    assert choose(without_base, expected="Main") == Entry("Main", "main")


def test_the_expected_class_may_have_an_instance_main(compiled):
    classes = _of_release(compiled(short(f"void main() {{}} {RUN} public Main() {{}}")), 25)
    assert choose(classes, expected="Main") == Entry("Main", "main")


def test_the_cached_choice_depends_on_the_expected_class(compiled):
    classes = compiled(f"public class Any {{ {MAIN} }} class Tests {{ {MAIN} }}")
    answer = CompilerResponse(1, SUCCEEDED, "", (), "", {parse(data).name: data for data in classes})
    clock, chosen = Clock(), []
    for expected in ("", "Tests", ""):
        Deferred.fromCoroutine(EntryFinder(clock).choose(answer, Search(expected=expected))).addCallback(
            chosen.append
        )
        clock.advance(0)
    assert [entry.main_class for entry in chosen] == ["Any", "Tests", "Any"]
    assert key_of((), Options(expected_class="Tests", properties=(("a", "b"),))) == key_of(())


def test_support_files_provide_a_class_only_under_its_full_name():
    jar = io.BytesIO()
    with zipfile.ZipFile(jar, "w") as archive:
        archive.writestr("p/Main.class", b"")
    support = Support((Source("q/Tests.java", ""),), (DataFile("lib.jar", jar.getvalue()),))
    found = [name for name in ("Main", "p.Main", "Tests", "q.Tests") if provides(support, name)]
    assert found == ["p.Main", "q.Tests"]


MISSING = [
    (
        f"class A {{ {MAIN} }} class B {{ {MAIN} }}",
        "",
        "A, B; call one of them 'Main', or name it as the main",
    ),
    ("class A {}", "", "classes: A"),
    ("class A { static void main(String[] a) {} }", "", "nothing to start"),
    ("class A { public void main(String[] a) {} }", "", "nothing to start"),
    ("class A { public static int main(String[] a) { return 0; } }", "", "nothing to start"),
    ('class A { public static String run() { return ""; } }', "", "nothing to start"),
    ('abstract class A { public A() {} public String run() { return ""; } }', "", "nothing to start"),
    (f"public class Main {{ {MAIN} }}", "Absent", "'Absent' is not among"),
    (f"class Any {{ {MAIN} }} class B {{}}", "B", "'B' offers no entry point"),
]


@pytest.mark.parametrize(("text", "wanted", "words"), MISSING)
def test_without_one_clear_entry_point_the_message_says_why(
    compiled: Compile, text: str, wanted: str, words: str
) -> None:
    chosen = choose(compiled(text), wanted)
    assert isinstance(chosen, NoEntry)
    assert words in chosen.message


SHORT = {
    "void main() {}": "main",
    "static void main() {}": "main",
    "void main(String[] a) {}": "main",
    "protected static void main(String[] a) {}": "main",
    f"void main() {{}} {RUN} public Main() {{}}": "run",
    "private void main() {}": "",
    "int main() { return 1; }": "",
    "void main(int x) {}": "",
    "private Main() {} void main() {}": "",
    "Main(int x) {} void main() {}": "",
    "private Main() {} static void main() {}": "main",
}


def _of_release(classes: list[bytes], release: int, minor: int = 0) -> list[bytes]:
    """Return the classes as another JDK release would have compiled them: only the version differs."""
    return [data[:4] + struct.pack(">HH", minor, 44 + release) + data[8:] for data in classes]


@pytest.mark.parametrize("members", SHORT)
def test_newer_jdks_start_shorter_forms_of_main(compiled: Compile, members: str) -> None:
    """JEP 512 allows a `void main` that is not private, with or without arguments.

    If it is not static, its class needs a constructor without parameters that is not private.
    """
    classes = compiled(short(members))
    newer, older = (choose(_of_release(classes, release)) for release in (25, 17))
    kind = SHORT[members]
    assert newer == Entry("Main", "main") if kind else isinstance(newer, NoEntry)
    assert older == Entry("Main", "run") if kind == "run" else isinstance(older, NoEntry)


def test_shorter_forms_are_a_preview_from_jdk_21_on(compiled: Compile) -> None:
    classes = compiled(short("void main() {}"))
    found = [choose(_of_release(classes, release, minor=0xFFFF)) for release in (17, 21, 25)]
    assert [isinstance(each, Entry) for each in found] == [False, True, True]


NEARLY = [
    ("class A { public void main(String[] a) {} }", "`main` must be static. Write `public static void main("),
    ("class A { static void main(String[] a) {} }", "`main` must be public. "),
    ("class A { void main(String[] a) {} }", "`main` must be public and static. "),
    ("class A { public static void main() {} }", "`main` must take a `String[]`. "),
    ("class A { public static void main(String a) {} }", "`main` must take a `String[]`. "),
    ("class A { public static int main(String[] a) { return 0; } }", "`main` must return `void`. "),
    (f"class A {{ {MAIN.replace('main', 'Main')} }}", "`Main` must be written in lower case. "),
    ("class A { public void run() {} } class B { public void main(String[] a) {} }", "`main` must be static"),
    ("class A { void main() {} }", "`void main()` needs Java 25 or newer. In Java 17, write"),
    (f"class A {{ {MAIN} }} class String {{ }}", "own class `String`, not Java's. Rename that class."),
    (f"interface A {{ {MAIN.replace('static', 'default')} }}", "`main` must be static"),
    ("class A { }", "has no `main` method. Add `public static void main("),
    ("class A { void run() {} }", "`void run()` of `A` is not an entry point. Write"),
    ('class A { String run() { return ""; } }', "`String run()` of `A` is not an entry point"),
    ('class A { public static String run() { return ""; } }', "`public static String run()` of `A`"),
    (
        'class A { public String run(int n, long[][] m) { return ""; } }',
        "`public String run(int, long[][])`",
    ),
    (
        f"public class Main {{ private Main() {{}} {RUN} }}",
        "`Main` has `run()`, but it has no public constructor",
    ),
    (
        'public abstract class Main { public Main() {} public String run() { return ""; } }',
        "but it is abstract",
    ),
]


@pytest.mark.parametrize(("text", "words"), NEARLY)
def test_what_is_nearly_an_entry_point_is_shown_with_the_reason(
    compiled: Compile, text: str, words: str
) -> None:
    chosen = choose(_of_release(compiled(text), 17))
    assert isinstance(chosen, NoEntry)
    assert words in chosen.hint.message
    assert ("public String run()" in chosen.hint.message) == ("run(" in words or "but it" in words)
    assert "`" not in chosen.message


@pytest.mark.parametrize(
    ("members", "fault"),
    [
        ("private void main() {}", "be public"),
        ("int main() { return 1; }", "return `void`"),
    ],
)
def test_a_newer_jdk_names_only_what_it_requires(compiled: Compile, members: str, fault: str) -> None:
    assert choose(_of_release(compiled(short(members)), 25)).hint.message.startswith(f"`main` must {fault}. ")


@pytest.mark.parametrize("constructor", ["Main(int x) {}", "private Main() {}"])
def test_a_main_that_is_not_static_needs_a_constructor(compiled, constructor):
    hint = choose(compiled(short(f"{constructor} void main() {{}}")), jdk=25).hint
    assert (hint.code, "constructor" in hint.message) == ("wrong_main", True)


def test_nothing_compiled_is_nothing_to_start() -> None:
    assert isinstance(choose([]), NoEntry)


@given(st.binary(max_size=400))
def test_random_bytes_are_malformed(data: bytes) -> None:
    with pytest.raises(MalformedClass):
        parse(data)


@given(st.binary(max_size=300))
def test_random_bytes_behind_the_magic_number_never_crash(data: bytes) -> None:
    assert isinstance(choose([b"\xca\xfe\xba\xbe\x00\x00\x00\x3d" + data]), NoEntry | Entry)


@given(at=st.integers(0, 10_000), value=st.integers(0, 255), cut=st.integers(0, 10_000))
def test_a_damaged_class_file_parses_or_is_malformed(sample: bytes, at: int, value: int, cut: int) -> None:
    damaged = bytearray(sample)
    damaged[at % len(sample)] = value
    assert isinstance(choose([bytes(damaged)]), NoEntry | Entry)
    with pytest.raises(MalformedClass):
        parse(sample[: cut % len(sample)])


def _class_of_one_text(methods: int, lists: int = 0) -> bytes:
    """Build a class file in which one long text is the class's name and every method's descriptor."""
    name = b"a" * 60_000
    constants = [
        b"\x01" + struct.pack(">H", len(name)) + name,
        b"\x07" + struct.pack(">H", 1),
        b"\x01" + struct.pack(">H", 12) + b"InnerClasses",
        b"\x01" + struct.pack(">H", 4) + b"main",
    ]
    method = struct.pack(">HHHH", 0, 4, 1, 0)
    entries = 1000
    inner = struct.pack(">HIH", 3, 2 + 8 * entries, entries) + struct.pack(">HHHH", 2, 0, 0, 0) * entries
    head = struct.pack(">IHHH", 0xCAFEBABE, 0, 61, len(constants) + 1) + b"".join(constants)
    body = struct.pack(">HHHHH", 0, 2, 0, 0, 0) + struct.pack(">H", methods) + method * methods
    return head + body + struct.pack(">H", lists) + inner * lists


def _traced(data: bytes) -> tuple[ClassFile, int]:
    """Parse a class file; return the result and the peak memory of the parser in bytes."""
    tracemalloc.start()
    try:
        found = parse(data)
        return found, tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()


def test_a_class_that_names_one_long_text_again_and_again_is_kept_once() -> None:
    """A class file of 600 KiB would take 8 GB if each use of the text were a copy."""
    data = _class_of_one_text(methods=65_535)
    found, most = _traced(data)
    assert len(found.methods) == 65_535
    assert most < 30 * len(data)


def test_many_class_entries_of_one_long_text_are_kept_once() -> None:
    """A class file of 800 KiB would take 4 GB if each entry had its own copy of the name with dots."""
    name, classes = b"a/" * 30_000, 2_000
    constants = [
        b"\x01" + struct.pack(">H", len(name)) + name,
        b"\x01" + struct.pack(">H", 12) + b"InnerClasses",
        *[b"\x07" + struct.pack(">H", 1)] * classes,
    ]
    entries = b"".join(struct.pack(">HHHH", 3 + which, 0, 0, 0) for which in range(classes))
    inner = struct.pack(">HIH", 2, 2 + len(entries), classes) + entries
    head = struct.pack(">IHHH", 0xCAFEBABE, 0, 61, len(constants) + 1) + b"".join(constants)
    data = head + struct.pack(">HHHHHHH", 0, 3, 0, 0, 0, 0, 1) + inner
    found, most = _traced(data)
    assert found.nested
    assert found.name == "a." * 30_000
    assert most < 30 * len(data)


def test_a_second_list_of_inner_classes_is_malformed() -> None:
    assert parse(_class_of_one_text(methods=0, lists=1)).nested
    with pytest.raises(MalformedClass, match="two attributes"):
        parse(_class_of_one_text(methods=0, lists=2))
