"""Which style jobs a warm JVM may perform, and which of them share one."""

import pytest
from msgspec.structs import replace

from cluster.java.style.request import FILES_MAX, build_request, is_style_check
from cluster.java.vm.protocol import JarFile, SupportWithJars
from cluster.limits import Limits
from cluster.wire.jobs import (
    DataFile,
    Input,
    Judging,
    Options,
    ReturnFiles,
    Sharing,
    Source,
    Support,
    UnitTests,
    Upload,
)
from tests.support.projects.checkstyle import style_job

pytestmark = pytest.mark.teaching

SOURCES = {"shop/Cart.java": "class Cart { }"}
JOB = style_job({}, "rules", SOURCES)


def build(program=JOB, tenant="ann", java=17, limits=None):
    return build_request(program, tenant, java, limits or Limits())


def link(key, path):
    return replace(JOB, support=SupportWithJars(jars=(JarFile("checkstyle.jar", key, path),)))


def test_the_job_of_the_scorer_is_a_style_check_also_with_jars_and_libraries():
    assert is_style_check(JOB)
    assert is_style_check(replace(JOB, uploads=(Upload("files", "0" * 64, name="a.jar", jar=True),)))
    assert is_style_check(replace(JOB, options=Options(java=21, libraries=("h2",))))


@pytest.mark.parametrize(
    "change",
    [
        {"sources": (Source("StyleCheck.java", JOB.sources[0].text + "// of another release"),)},
        {"sources": (*JOB.sources, Source("Checker.java", "class Checker { }"))},
        {"support": Support(binaries=(DataFile("A.class", b""),))},
        {"main_class": "org.example.Main"},
        {"inputs": JOB.inputs * 2},
        {"uploads": (Upload("stdin", "0" * 64),)},
        {"unit_tests": UnitTests()},
        {"judging": Judging(())},
        {"return_files": ReturnFiles(1, 1)},
        {"sharing": Sharing.OFF},
    ],
)
def test_a_job_with_other_code_or_further_fields_is_an_ordinary_program(change):
    assert not is_style_check(replace(JOB, **change))


def test_submissions_with_other_sources_have_the_same_key():
    other = build(style_job({}, "rules", {"A.java": "class A { }", "b/B.java": ""}))
    assert other.key == build().key
    assert other.payload != build().payload


def test_the_key_depends_on_the_contents_of_jars_and_not_on_their_paths():
    assert build(link("one", "/a")).key == build(link("one", "/b")).key
    assert build(link("one", "/a")).key != build(link("two", "/a")).key


def test_tenant_jdk_limits_options_arguments_and_each_file_but_sources_change_the_key():
    (given,) = JOB.inputs
    requests = [
        build(),
        build(tenant="bob"),
        build(java=21),
        build(limits=Limits(cpu_s=1)),
        build(replace(JOB, options=Options(properties=(("user.language", "de"),)))),
        build(replace(JOB, inputs=(Input((*given.args, "width", "70"), given.stdin),))),
        build(style_job({}, "other rules", SOURCES)),
        build(style_job({}, "rules", SOURCES, others={"org/example/Check.class": b""})),
    ]
    assert len({request.key for request in requests}) == len(requests)


def test_a_configuration_that_is_named_like_a_source_is_part_of_the_key():
    def build_with(rules):
        program = style_job({}, "", {"Rules.java": rules})
        (given,) = program.inputs
        return build(replace(program, inputs=(Input(("Rules.java", *given.args[1:]), given.stdin),)))

    assert build_with("one").key != build_with("two").key


@pytest.mark.parametrize("name", ["../A.java", "/app/A.java", "a//A.java", "a/./A.java", "a/", "A\t.java"])
def test_a_path_that_is_not_plain_needs_a_new_jvm(name):
    assert build(style_job({}, "rules", SOURCES, others={name: b""})) is None


@pytest.mark.parametrize(
    "change",
    [
        {"inputs": (Input(JOB.inputs[0].args, b"Absent.java\n"),)},
        {"files": (DataFile("project.zip", b"no zip file"),)},
        {"files": (*JOB.files, DataFile("other.txt", b""))},
        {"files": ()},
    ],
)
def test_a_job_with_other_files_than_its_archive_needs_a_new_jvm(change):
    assert build(replace(JOB, **change)) is None


def test_a_job_of_an_unknown_tenant_needs_a_new_jvm():
    assert build(tenant="") is None


def test_a_large_submission_needs_a_new_jvm():
    assert build(style_job({}, "rules", {f"A{at}.java": "" for at in range(FILES_MAX)})) is None
    assert build(style_job({}, "rules", {"A.java": " " * 60_000}), limits=Limits(tmp_bytes=100_000)) is None
