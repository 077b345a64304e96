"""Hooks in class files that javac has written, verified and run by a JVM. `JAVA_HOME` selects the JDK."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from cluster.java.compile.bytecode import DUP, CannotInsert, Hook, Member, insert_hooks
from cluster.java.compile.classfile import run_steps
from cluster.java.jdk.find import find

pytestmark = pytest.mark.exhaustive

SOURCE = """
public class Sample {
    static int field;

    static String choose(int n) {
        switch (n) { case 0: field++; case 1: return "a".trim(); case 2: field++; break; default: field--; }
        switch (n * field) { case -1000: return "b".trim(); case 1000: field++; break; default: field += 2; }
        n += 1000;  // a wide instruction
        return new StringBuilder(n > 1002 ? "c".trim() : "d").toString();  // an uninitialised object
    }

    public static void main(String[] args) {
        for (int n = 0; n < 4; n++) {
            long wide = n;
            Object named = n == 3 ? null : choose(n);
            try {
                synchronized (args) { System.out.println(named.hashCode() + wide); }
            } catch (NullPointerException | ArithmeticException e) {
                e.printStackTrace(System.out);
            } finally {
                System.out.println(choose(n) + field);
            }
        }
    }
}

class Hooks {
    public static void before() { }
    public static void caught(Throwable e) { System.err.println(e.getClass().getSimpleName()); }
    public static int after(Object object, int code) { System.err.println(object + "=" + code); return code; }
}

class Handle { Runnable collect = System::gc; }

class Large { void run() { %s } }
""" % ("System.gc();" * 10_000)

BEFORE = Hook(Member(b"Hooks", b"before:()V"))
CAUGHT = Hook(Member(b"Hooks", b"caught:(Ljava/lang/Throwable;)V"), DUP)
AFTER = Hook(Member(b"Hooks", b"after:(Ljava/lang/Object;I)I"), DUP, follows=True)


@pytest.fixture(scope="module")
def classes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("classes")
    (folder / "Sample.java").write_text(SOURCE)
    subprocess.run([find("").javac, "-J-XX:TieredStopAtLevel=1", "-g", "Sample.java"], cwd=folder, check=True)
    return folder


def _run_sample(class_path: str) -> subprocess.CompletedProcess[str]:
    command = [find("").java, "-cp", class_path, "Sample"]
    return subprocess.run(command, capture_output=True, text=True, check=True)


def _choose_hook(member: Member) -> Hook | None:
    if member.owner.startswith(b"java/lang/invoke/"):
        return None
    return AFTER if member.signature == b"hashCode:()I" else BEFORE


def test_hooks_run_and_keep_output_line_numbers_and_variable_names(classes: Path, tmp_path: Path) -> None:
    original = (classes / "Sample.class").read_bytes()
    hooked = run_steps(insert_hooks(original, _choose_hook, lambda _exception: CAUGHT))
    (tmp_path / "Sample.class").write_bytes(hooked)
    expected, actual = _run_sample(str(classes)), _run_sample(f"{tmp_path}:{classes}")
    assert 'because "named" is null' in expected.stdout
    assert actual.stdout == expected.stdout
    assert actual.stderr.split() == ["a=97", "a=97", "d=100", "NullPointerException", "NullPointerException"]


def test_a_class_without_hooks_is_unchanged(classes: Path) -> None:
    original = (classes / "Sample.class").read_bytes()
    assert run_steps(insert_hooks(original, lambda _member: None)) == original


@pytest.mark.parametrize("name", ["Handle", "Large"])
def test_a_handle_of_a_hooked_method_and_code_beyond_64_kib_are_refused(classes: Path, name: str) -> None:
    with pytest.raises(CannotInsert):
        run_steps(insert_hooks((classes / f"{name}.class").read_bytes(), _choose_hook))


def test_a_class_that_ends_in_its_code_is_refused(classes: Path) -> None:
    original = (classes / "Large.class").read_bytes()
    with pytest.raises(CannotInsert):
        run_steps(insert_hooks(original[: len(original) // 2], lambda _member: None))
