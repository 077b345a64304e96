"""Options that clients of Jobe and Judge0 write as on a command line (docs/use/drop-in/index.md)."""

from __future__ import annotations

import pytest

from twisted.logger import capturedLogs

from cluster.gateway.compat.java_options import LOGGED_MAX, IgnoredOptions, read_options
from cluster.limits import HIGHEST, MIB, Limits
from cluster.wire.jobs import Options
from tests.support.drop_in.drop_in_jdks import JOBE, SOURCE, a_gateway, send


@pytest.mark.parametrize(
    ("text", "options", "memory", "ignored"),
    [
        ("", Options(), 256 * MIB, []),
        ("--release 17 -Xlint:all -ea", Options(release=17, lint=("all",), assertions=True), 256 * MIB, []),
        ("--release=17.0.2 -ea -da", Options(release=17), 256 * MIB, []),
        ("-source 1.8 -target 1.8", Options(release=8), 256 * MIB, ["-target 1.8"]),
        ("-cp .:lib.jar:* -classpath /opt/a.jar", Options(), 256 * MIB, ["-classpath /opt/a.jar"]),
        ("--enable-preview --release 21", Options(java=21, release=21, preview=True), 256 * MIB, []),
        ("-Xss64m -Xmx300M", Options(stack_bytes=64 * MIB), 300 * MIB, []),
        ("-Xss1g -Xmx9g", Options(stack_bytes=512 * MIB), 512 * MIB, []),
        ("-Xmx1k", Options(), 32 * MIB, []),
        (
            "-Xlint -Xlint:-serial,@/etc/passwd",
            Options(lint=("all", "-serial")),
            256 * MIB,
            ["-Xlint:@/etc/passwd"],
        ),
        ("-Xrs -encoding utf-8 -XX:+UseZGC @args", Options(), 256 * MIB, ["-XX:+UseZGC", "@args"]),
        (
            "-Werror -Dx=0 -Dx='a =b' -DONLINE_JUDGE -Dfile.encoding=UTF8 -Djava.security.manager -D",
            Options(werror=True, properties=(("ONLINE_JUDGE", ""), ("x", "a =b"))),
            256 * MIB,
            ["-Djava.security.manager", "-D"],
        ),
        (
            "--release new -parameters --release",
            Options(parameters=True),
            256 * MIB,
            ["--release", "--release"],
        ),
        ("-Xss99999999999999m", Options(), 256 * MIB, ["-Xss99999999999999m"]),
    ],
)
def test_what_fits_becomes_an_option_and_the_rest_is_ignored(
    text: str, options: Options, memory: int, ignored: list[str]
) -> None:
    seen: list[str] = []
    read, limits = read_options(text, Options(), Limits(), HIGHEST, seen.append)
    assert (read, limits.memory_bytes, seen) == (options, memory, ignored)


def test_ignored_options_are_logged_once_and_not_without_end() -> None:
    ignored = IgnoredOptions()
    with capturedLogs() as events:
        for number in range(2 * LOGGED_MAX):
            ignored("-Xrs\n")
            ignored(f"-D{number}")
    assert len(events) == LOGGED_MAX
    assert events[0]["option"] == "'-Xrs\\n'"


def test_jobes_arguments_for_compiler_and_interpreter_are_read() -> None:
    parameters = {
        "compileargs": ["-Xlint:all", "--release 17"],
        "interpreterargs": ["-Xrs", "-Xss8m", "-Xmx500m", "-ea"],
        "memorylimit": 100,
    }
    spec = {"language_id": "java", "sourcecode": SOURCE, "parameters": parameters}
    program, _ = send(a_gateway(), f"{JOBE}/runs", {"run_spec": spec})
    assert program.options == Options(
        assertions=True, release=17, lint=("all",), stack_bytes=8 * MIB, expected_class="Main"
    )
    assert program.limits.memory_bytes == 500 * MIB
