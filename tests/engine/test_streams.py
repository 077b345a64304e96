"""Standard streams, system properties and the working directory behave as with plain `java`."""

from __future__ import annotations

import msgspec
import pytest

from cluster.java.host.libraries import install_advice
from cluster.limits import MIB, SEGMENTS_MAX, Limits
from cluster.wire.interleaving import merge_output
from cluster.wire.jobs import (
    DataFile,
    Helper,
    Input,
    Judging,
    Options,
    Program,
    Source,
    Support,
    TestCase,
    UnitTests,
    Verdict,
)
from tests.support.engine.java_driver import main_class, program

READERS = {
    "ready": "var in = new BufferedReader(new InputStreamReader(System.in)); int n = 0;"
    "while (in.ready()) n += in.readLine().length() + 1; System.out.print(n);",
    "available": "System.out.print(System.in.available());",
    "descriptor": "System.out.print(new FileInputStream(FileDescriptor.in).readAllBytes().length);",
    "channel": "var in = new FileInputStream(FileDescriptor.in).getChannel();"
    "System.out.print(in.map(java.nio.channels.FileChannel.MapMode.READ_ONLY, 0, in.size()).remaining());",
    "path": 'System.out.print(Files.readAllBytes(Path.of("/dev/stdin")).length);',
}


@pytest.mark.parametrize("reader", READERS)
def test_the_whole_input_is_there_from_the_start(java, reader):
    for size in (0, 2 * MIB):
        run = java.run(main_class(READERS[reader]), Input(stdin=b"1234567\n" * (size // 8)))
        assert (run.stdout, run.stderr) == (b"%d" % size, b"")


RAW_OUT = "var raw = new PrintStream(new FileOutputStream(FileDescriptor.out));"
RAW_ERR = "var raw = new PrintStream(new FileOutputStream(FileDescriptor.err));"


@pytest.mark.parametrize(
    ("body", "merged"),
    [
        ("System.out.println(1); System.err.println(2); System.out.println(3);", b"1\n2\n3\n"),
        ("System.err.print(1); System.out.print(2); System.err.print(3);", b"123"),
        (RAW_OUT + "raw.print(1); System.err.print(2); raw.print(3);", b"123"),
        ("System.err.print(1); System.out.print(2); System.out.close(); System.err.print(3);", b"123"),
        ("System.err.print(1); System.err.close(); System.err.print(0); System.out.print(2);", b"12"),
        ("System.err.print(1);" + RAW_ERR + "raw.print(2); System.err.print(3); raw.print(4);", b"1234"),
        (
            'System.err.print("e".repeat(99999)); System.out.write(255); System.out.flush();',
            b"e" * 99999 + b"\xff",
        ),
        (
            "for (int n = 0; n < 20000; n++) (n % 2 == 0 ? System.out : System.err).println(n);",
            b"".join(b"%d\n" % n for n in range(20000)),
        ),
    ],
    ids=["out first", "err first", "descriptor", "out closed", "err closed", "shared err", "binary", "many"],
)
def test_stdout_and_stderr_keep_their_order(java, body, merged):
    assert merge_output(java.run(main_class(body))) == merged


def test_an_uncaught_exception_has_its_place_in_the_output(java):
    body = """var thread = new Thread(() -> { throw new Error("two"); });
        System.out.println("one"); thread.start(); thread.join(); System.out.println("three");"""
    lines = merge_output(java.run(main_class(body))).splitlines()
    assert (lines[0], lines[1][-3:], lines[-1]) == (b"one", b"two", b"three")


def test_threads_do_not_mix_the_streams_and_the_record_is_bounded(java):
    body = """var thread = new Thread(() -> {
            for (int n = 0; n < 20; n++) System.out.print("o".repeat(50000));
        });
        thread.start(); for (int n = 0; n < 20; n++) System.err.print("e".repeat(50000)); thread.join();
        for (int n = 0; n < 20000; n++) { System.out.print("o"); System.err.print("e"); }"""
    run = java.run(main_class(body), cpu_s=5, wall_s=20)
    assert (run.stdout, run.stderr) == (b"o" * 1_020_000, b"e" * 1_020_000)
    assert len(run.interleaving) == SEGMENTS_MAX


def _outcome(java, body, **fields):
    return java.outcome(msgspec.structs.replace(program(main_class(body)), **fields))


def test_properties_are_set_before_the_program_is_initialised(java):
    source = main_class(
        'System.out.printf("%s %s %.1f %s", JUDGE, Locale.getDefault(), 0.5, TimeZone.getDefault().getID());',
        'static final String JUDGE = System.getProperty("ONLINE_JUDGE");',
    )
    properties = {
        "ONLINE_JUDGE": "ü =",
        "user.country": "DE",
        "user.language": "de",
        "user.timezone": "Asia/Tokyo",
    }
    outcome = java.outcome(
        Program((Source("", source),), options=Options(properties=tuple(properties.items())))
    )
    assert outcome.runs[0].stdout.decode() == "ü = de_DE 0,5 Asia/Tokyo"


def test_an_unfinished_asynchronous_task_does_not_delay_the_end(java):
    body = "java.util.concurrent.CompletableFuture.runAsync(() -> { while (true) Thread.yield(); });"
    assert java.run(main_class(body)).verdict is Verdict.OK


def test_only_the_program_s_own_sources_are_in_its_working_directory(java):
    body = 'System.out.print(new TreeSet<>(List.of(new File(".").list())));'
    body += 'System.out.print(Files.readString(Path.of("M.java")));'
    checker = Helper((Source("Check.java", "class Check { public static void main(String[] a) {} }"),))
    support = Support((Source("Secret.java", "class Secret {}"),))
    (run,) = _outcome(java, body, support=support, judging=Judging((TestCase(),), checker=checker)).runs
    assert run.stdout.decode() == "[M.java]" + main_class(body)
    (run,) = _outcome(java, body, files=(DataFile("M.java", b"data"),)).runs
    assert run.stdout == b"[M.java]data"


def test_large_sources_do_not_use_up_the_program_s_space(java):
    body = f'Files.write(Path.of("full"), new byte[65536]); /* {"x" * 600_000} */'
    assert _outcome(java, body, limits=Limits(tmp_bytes=65536)).verdict is Verdict.OK


@pytest.mark.parametrize(
    ("interactor_ms", "program_ms", "verdict"), [(2500, 0, Verdict.OK), (0, 60_000, Verdict.TIME_LIMIT)]
)
def test_only_the_program_s_own_time_is_charged(java, interactor_ms, program_ms, verdict):
    answering = f"System.in.read(); Thread.sleep({interactor_ms}); System.out.print(2); System.in.read();"
    judging = Judging((TestCase(),), interactor=Helper((Source("", main_class(answering)),)))
    body = f"System.out.print(1); System.in.read(); Thread.sleep({program_ms});"
    outcome = _outcome(java, body, judging=judging, limits=Limits(wall_s=2.0))
    assert outcome.verdict is verdict


def test_unit_tests_have_the_properties_and_only_the_program_s_sources(java):
    if advice := install_advice():
        pytest.skip(advice)
    body = """System.out.print(java.util.Locale.getDefault() + System.getProperty("name")
        + java.util.List.of(new java.io.File(".").list()));"""
    test = "@org.junit.jupiter.api.Test void"
    tests = Source("BoxTest.java", f"class BoxTest {{ {test} one() {{ {body} }} {test} two() {{ {body} }} }}")
    options = Options(libraries=("junit5",), properties=(("name", "!"), ("user.language", "fr")))
    box = Source("Box.java", "class Box {}")
    outcome = java.outcome(Program((box,), options=options, unit_tests=UnitTests((tests,))))
    assert [test.stdout for test in outcome.unit_tests] == [b"fr_US![Box.java]"] * 2
