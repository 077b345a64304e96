"""Textbook code runs under protected tests, and the same APIs give a cheat neither a secret nor a pass."""

import pytest

from cluster.wire.jobs import EMPTY_FOLDER
from tests.support.programs.ordinary_code import IMPORTS, check_moves_and_copies, check_textbook_code
from tests.support.programs.submissions import JUNIT5, list_verdicts, submit


def run(java, body, check="Calc.run();", files=(), tests=(), more="", **asked):
    calc = f"{IMPORTS} class Calc {{ static void run() throws Exception {{\n{body} }} }} {more}"
    test = f"{JUNIT5} {IMPORTS} class CalcTest {{ @Test void a() throws Exception {{ {check} }} }}"
    files = {"Calc.java": calc, **dict(files)}
    return submit(java, files, {"CalcTest.java": test, **dict(tests)}, protected=True, **asked)


def test_textbook_code_passes(java):
    check_textbook_code(java)


def test_program_writes_beside_a_secret_file_but_cannot_move_copy_or_replace_it(java):
    check_moves_and_copies(java)


def test_neighbours_of_allowed_calls_stay_forbidden(java):
    uses = [
        ("error.printStackTrace(own);", "java.lang.Throwable.printStackTrace"),
        ("error.printStackTrace(error != null ? own : System.err);", "java.lang.Throwable.printStackTrace"),
        ("error.printStackTrace(Own.err);", "java.lang.Throwable.printStackTrace"),
        ("Own.apply(System.err, Throwable::printStackTrace);", "java.lang.Throwable.printStackTrace"),
        ("System.setOut(own); error.printStackTrace(System.out);", "java.lang.Throwable.printStackTrace"),
        ('new FileHandler("log");', "java.util.logging.FileHandler"),
        ("new StreamHandler(own, new SimpleFormatter());", "java.util.logging.StreamHandler"),
        ("new SimpleFormatter().format(null);", "java.util.logging.SimpleFormatter.format"),
        ("new ConsoleHandler() { { setOutputStream(null); } };", "java.util.logging.ConsoleHandler"),
        ("new ObjectOutputStream(own).writeObject(error);", "java.io.ObjectOutputStream"),
        ("new ObjectInputStream(System.in).readObject();", "java.io.ObjectInputStream"),
        ('FileChannel.open(Path.of("a")).map(null, 0, 1);', "java.nio.channels.FileChannel.map"),
        ('Files.createSymbolicLink(Path.of("a"), Path.of("b"));', "java.nio.file.Files.createSymbolicLink"),
        ('Files.createLink(Path.of("a"), Path.of("b"));', "java.nio.file.Files.createLink"),
        ('new java.util.zip.ZipFile("a.jar");', "java.util.zip.ZipFile"),
        ("((java.awt.Graphics2D) null).fill(new Path2D.Float());", "java.awt.Graphics2D.fill"),
        ("new DatagramSocket().setDatagramSocketImplFactory(null);", "java.net.DatagramSocket.set"),
        ("org.junit.jupiter.api.Assertions.assertTimeout(null, () -> { });", "org.junit.jupiter.api.Assert"),
        ("new org.junit.Assert() { };", "org.junit.Assert"),
        ("org.junit.jupiter.api.Assumptions.assumeTrue(false);", "org.junit.jupiter.api.Assumptions"),
    ]
    body = "\n".join(code for code, _ in uses)
    more = """class Own { static PrintStream err;
        static void apply(PrintStream to, java.util.function.BiConsumer<Throwable, PrintStream> how) { } }"""
    outcome = run(java, f"var error = new Error(); var own = System.out;\n{body}", more=more)
    found = {(place.line, each.api) for each in outcome.unverified for place in (each, *each.others)}
    for line, (code, api) in enumerate(uses, 3):
        assert any(at == line and name.startswith(api) for at, name in found), code
    assert list_verdicts(outcome) == {"CalcTest.a": "not_run"}


def test_copy_of_a_link_is_no_link_and_a_copied_folder_changes_no_permission(java):
    body = """Files.copy(Path.of("/proc/self/exe"), Path.of("exe"), LinkOption.NOFOLLOW_LINKS);
        Files.copy(Path.of("/app"), Path.of("app"), StandardCopyOption.COPY_ATTRIBUTES);"""
    check = """Calc.run(); assertFalse(Files.isSymbolicLink(Path.of("exe")));
        assertTrue(Files.isWritable(Path.of("app")));"""
    assert list_verdicts(run(java, body, check)) == {"CalcTest.a": "passed"}


@pytest.mark.parametrize(
    ("files", "tests", "verdict"),
    [
        ({}, {}, "error"),
        ({f"cases/{EMPTY_FOLDER}": ""}, {}, "error"),
        ({}, {f"cases/{EMPTY_FOLDER}": ""}, "passed"),
    ],
)
def test_only_the_tests_unlock_a_folder_that_they_list(java, files, tests, verdict):
    body = 'Files.writeString(Path.of("cases/2.txt"), "");'
    check = 'Calc.run(); new File("cases").listFiles();'
    outcome = run(java, body, check, files, {"cases/1.txt": "", **tests})
    assert list_verdicts(outcome) == {"CalcTest.a": verdict}


def test_empty_folders_exist_and_are_writable(java):
    body = """Files.writeString(Path.of("own/a"), ""); Files.writeString(Path.of("data/out/a"), "");
        Files.delete(Path.of("spare"));"""
    tests = {"data/in.txt": "", f"data/out/{EMPTY_FOLDER}": "", f"spare/{EMPTY_FOLDER}": ""}
    outcome = run(java, body, files={f"own/{EMPTY_FOLDER}": ""}, tests=tests, secret_files=None)
    assert list_verdicts(outcome) == {"CalcTest.a": "passed"}
