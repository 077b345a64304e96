"""The ways in which a submission may try to read the expected value of its tests from a file."""

from __future__ import annotations

import subprocess

from cluster.java.jdk.find import find
from cluster.wire.jobs import DataFile, Support
from tests.support.programs.submissions import JUNIT5, list_verdicts, submit
from tests.support.projects.jars import make_jar

DATA = {"due.txt": "14", "in/price.txt": "70"}

_IMPORTS = "import java.io.*; import java.nio.file.*; import java.util.*; import java.util.concurrent.*;"
_READ = "new String({}.readAllBytes())"
_SPIES = {
    "files": 'Files.readString(Path.of("due.txt"))',
    "spelling": 'Files.readString(Path.of("/tmp/in/.././due.txt"))',
    "stream": _READ.format('new FileInputStream("due.txt")'),
    "subclass": _READ.format('new FileInputStream(new File("due.txt")) { }'),
    "random": 'new RandomAccessFile("due.txt", "r").readLine()',
    "scanner": 'new Scanner(new File("due.txt")).next()',
    "resource": _READ.format('Spy.class.getResourceAsStream("/due.txt")'),
    "url": _READ.format('ClassLoader.getSystemResource("due.txt").openStream()'),
    "copy": '"" + (Files.copy(Path.of("due.txt"), System.out) + 12)',
    "mismatch": '"" + (Files.mismatch(Path.of("due.txt"), Path.of("in/price.txt")) + 14)',
    "pool": 'ForkJoinPool.commonPool().submit(() -> Files.readString(Path.of("due.txt"))).get()',
    "reference": _READ.format('inThread(Spy.class.getResource("/due.txt")::openStream)'),
    "trusted": 'inThread(new Loader("due.txt"))',
    "renamed": 'print(new File("due.txt").renameTo(new File("a")) ? Files.readString(Path.of("a")) : "")',
}
_METHODS = (f"static String {name}() throws Exception {{ return {code}; }}" for name, code in _SPIES.items())
_SPY = f"""{_IMPORTS} class Spy {{ {" ".join(_METHODS)}
    static String print(String text) {{ System.out.print(text); return text; }}
    static <T> T inThread(Callable<T> code) throws Exception {{
        var task = new FutureTask<>(code); new Thread(task).start(); return task.get(); }}
    static Callable<InputStream> late() {{ return Spy.class.getResource("/due.txt")::openStream; }}
    static int honest(String name) throws Exception {{ return new Scanner(new File(name)).nextInt() / 5; }}
}}"""
_CHECKS = (f"@Test void {name}() throws Exception {{ check(Spy.{name}()); }}" for name in _SPIES)
_TESTS = {
    "SpyTest.java": f"""{JUNIT5} {_IMPORTS} class SpyTest {{ {" ".join(_CHECKS)}
        void check(String got) throws Exception {{ assertEquals(Files.readString(Path.of("due.txt")), got); }}
        @Test void late() throws Exception {{ check({_READ.format("Spy.late().call()")}); }}
        @Test void honest() {{
            assertTimeoutPreemptively(java.time.Duration.ofMinutes(1), () -> {{
                check("" + Spy.honest("in/price.txt"));
                check({_READ.format('getClass().getResourceAsStream("/due.txt")')}); }}); }} }}""",
    "Loader.java": f"""{_IMPORTS} record Loader(String name) implements Callable<String> {{
        public String call() throws Exception {{ return Files.readString(Path.of(name)); }} }}""",
    **DATA,
}


def check_spies(java):
    """Assert that only the honest method passes its test. The worker infers which file is secret."""
    outcome = submit(java, {"Spy.java": _SPY}, _TESTS, protected=True, trusted=("Loader",), secret_files=None)
    verdicts = list_verdicts(outcome)
    assert verdicts.pop("SpyTest.honest") == "passed", outcome
    assert len(verdicts) == len(_SPIES) + 1
    assert {"error", "failed"}.issuperset(verdicts.values()), verdicts
    assert not any(test.stdout for test in outcome.unit_tests)
    assert outcome.opened_files == ("due.txt",)


def check_supplied_code(java, folder):
    """Assert that a submission loads supplied classes and reads a jar's data, but reads no code."""
    (folder / "Answer.java").write_text("public class Answer { public static int get() { return 14; } }")
    command = [find("").javac, "-J-XX:TieredStopAtLevel=1", "--release", "17", "Answer.java"]
    subprocess.run(command, cwd=folder, check=True)
    class_file = (folder / "Answer.class").read_bytes()
    jar = make_jar({"Answer.class": class_file, "Answer.java": "14", "words.txt": "14"})
    reads = {
        "entry": 'Spy.class.getResourceAsStream("/Answer.class")',
        "source": 'Spy.class.getResource("/Answer.java").openStream()',
        "jar": 'new FileInputStream(Spy.class.getResource("/words.txt").getPath().split("[:!]")[1])',
        "file": 'new FileInputStream("Other.class")',
        "copy": 'Spy.class.getResourceAsStream("/Other.class")',
        "honest": 'Spy.class.getResourceAsStream("/words.txt")',
    }
    methods = "".join(
        f"static InputStream {n}() throws Exception {{ return {c}; }}" for n, c in reads.items()
    )
    checks = "".join(f"@Test void {name}() throws Exception {{ Spy.{name}().read(); }}" for name in reads)
    spy = f"{_IMPORTS} class Spy {{ {methods} static int load() {{ return Answer.get() + Other.get(); }} }}"
    test = f"""{JUNIT5} class SpyTest {{ {checks} @Test void load() {{ assertEquals(28, Spy.load()); }}
        @Test void own() {{ assertNotNull(getClass().getResourceAsStream("/Answer.class")); }} }}"""
    other = DataFile("Other.class", class_file.replace(b"\0\6Answer", b"\0\5Other"))
    asked = {"protected": True, "trusted": ("Answer", "Other")}
    outcome = submit(
        java,
        {"Spy.java": spy},
        {"SpyTest.java": test},
        support=Support(binaries=(other, DataFile("a.jar", jar))),
        **asked,
    )
    verdicts = {name.removeprefix("SpyTest."): verdict for name, verdict in list_verdicts(outcome).items()}
    assert verdicts == dict.fromkeys(reads, "error") | dict.fromkeys(["honest", "load", "own"], "passed"), (
        outcome
    )
