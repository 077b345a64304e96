"""Jars whose lambdas are linked ahead of time behave like the originals."""

from __future__ import annotations

import subprocess
import zipfile
from importlib import resources

import pytest

from cluster.java.jdk import linked_jars
from cluster.java.jdk.compilation import LAMBDAS, QUICK, access
from cluster.java.jdk.find import find
from cluster.wire.runtimes import feature_release

pytestmark = pytest.mark.exhaustive

SAMPLE = """package org.junit; import java.util.*; import java.util.function.*;
public class Sample extends ArrayList<String> {
    interface Named { default Supplier<String> name() { return () -> "named " + (this != null); } }
    static class Child extends Sample { Supplier<String> own() { return () -> "child"; } }
    private String secret() { return "secret"; }
    Supplier<String> own() { return () -> secret(); }
    Supplier<String> parent() { return super::toString; }
    static Runnable constant() { return () -> { }; }
    static void show(Object value) { System.out.println(value); }
    @SuppressWarnings("unchecked") public static void main(String[] argv) {
        long wide = argv.length + 5; double half = wide / 2.0; Sample sample = new Sample();
        show(((IntFunction<String>) n -> wide + " " + half + " " + n).apply(1));
        show(sample.own().get() + new Child().own().get() + sample.parent().get());
        show(new Named() { }.name().get());
        show(((Supplier<String>) sample::secret).get());
        show(((Function<String, StringBuilder>) StringBuilder::new).apply("new"));
        show(((Function<String, Integer>) String::length).apply("boxed"));
        show(((Function<List<String>, Boolean>) List::isEmpty).apply(sample));
        ((Consumer<String>) sample::add).accept("result dropped");
        ((LongConsumer) Math::abs).accept(wide);
        show(((IntFunction<int[]>) int[]::new).apply(2).length + " " + sample);
        show(constant() == constant());
        try { ((Function) (Function<String, String>) String::trim).apply(1); }
        catch (ClassCastException expected) { show("cast"); }
        show(((Function<Integer, Integer>) Math::abs).apply(-1));
        show(((IntToLongFunction) Long::reverse).applyAsLong(1));
        Runnable both = (Runnable & java.io.Serializable) () -> { };
        show(both instanceof java.io.Serializable);
    }
}"""
LINKED = 14
"""All lambdas of the sample but the last three: they unbox, widen or are serializable."""


def run(*argv):
    return subprocess.run(list(map(str, argv)), capture_output=True, text=True, check=True).stdout


def read_classes(directory):
    return {str(path.relative_to(directory)): path.read_bytes() for path in directory.rglob("*.class")}


def write_jar(path, entries):
    with zipfile.ZipFile(path, "w") as jar:
        for name, content in entries.items():
            jar.writestr(name, content)
    return path


@pytest.fixture(scope="module")
def built(tmp_path_factory):
    """The JDK, the linker's classes and the sample's classes."""
    kit, work = find(""), tmp_path_factory.mktemp("linker")
    if feature_release(kit.version) > 21:
        pytest.skip("this JDK needs no linked jars")
    javac = (kit.javac, *(f"-J{flag}" for flag in QUICK))
    modules = resources.files("cluster.java") / "harness/modules"
    sources = (modules / f"{name}.java" for name in ("Lambdas", "LambdaClass", "Patches", "Shortcuts"))
    run(*javac, *access(LAMBDAS), "-d", work / "linker", *sources)
    (work / "Sample.java").write_text(SAMPLE)
    run(*javac, "--release", "8", "-d", work / "sample", work / "Sample.java")
    return kit, read_classes(work / "linker"), read_classes(work / "sample")


@pytest.fixture
def link(built, tmp_path, monkeypatch):
    kit, linker, _ = built
    monkeypatch.setattr(linked_jars, "classes_of", lambda *_: linker)
    return lambda *jars: linked_jars.prepare(kit, tmp_path, jars)


def test_linked_lambdas_give_the_same_results_and_signed_jars_stay_unchanged(built, link, tmp_path):
    kit, _, sample = built
    jar = write_jar(tmp_path / "a.jar", sample | {"META-INF/MANIFEST.MF": "Implementation-Version: 5\n"})
    signed = write_jar(tmp_path / "b.jar", sample | {"META-INF/A.SF": ""})
    linked = link(jar, signed)
    linked.release()
    copies = linked.path / tmp_path.name
    with zipfile.ZipFile(copies / jar.name) as copy:
        assert sum("Sample" in name and "$$Lambda-" in name for name in copy.namelist()) == LINKED
        assert copy.read("META-INF/MANIFEST.MF") == b"Implementation-Version: 5\n"
    assert (copies / signed.name).read_bytes() == signed.read_bytes()
    before, after = (run(kit.java, "-cp", each, "org.junit.Sample") for each in (jar, copies / jar.name))
    assert before == after


def test_a_malformed_class_leaves_no_copies(link, tmp_path):
    assert link(write_jar(tmp_path / "a.jar", {"org/junit/A.class": b"\xca\xfe"})) is None
    assert [path.name for path in tmp_path.iterdir()] == ["a.jar"]
