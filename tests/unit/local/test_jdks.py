"""Which JDKs `up` offers, and which one is the default."""

import re

import pytest

from cluster.config import config_of
from cluster.java.jdk import discover, find
from cluster.local.cluster import Layout, LocalCluster
from cluster.local.jdks import add_found_jdks, describe_missing_default
from tests.support.engine.jdks import make_jdk


@pytest.fixture(autouse=True)
def jvm(tmp_path, monkeypatch):
    """A host whose standard directory has JDK 17, which is also on the PATH."""
    directory = tmp_path / "jvm"
    monkeypatch.setenv("PATH", str(make_jdk(directory / "17", "17.0.9") / "bin"))
    monkeypatch.delenv("JAVA_HOME", raising=False)
    monkeypatch.setattr(discover, "SYSTEM_DIRECTORIES", (str(directory), str(tmp_path / "absent")))
    monkeypatch.setattr(discover, "USER_DIRECTORIES", ())
    monkeypatch.setattr(find, "view_of", lambda _root: ())
    return directory


def first_jdk(layout):
    return find.in_order(config_of(layout.document(1)).java)[0].version


def test_the_newest_usable_jdk_of_each_release_is_offered(jvm):
    for version in ("11.0.2", "25.0.2", "25.0.10"):
        make_jdk(jvm / version, version)
    make_jdk(jvm / "musl", "21", 'LIBC="musl"')
    make_jdk(jvm / ".unpacking", "22")
    (make_jdk(jvm / "jre", "23") / "bin/javac").unlink()
    layout = add_found_jdks(Layout(), (), pin_default=True)
    assert layout.jdks == (str(jvm / "17"), str(jvm / "25.0.10"))
    assert (layout.settings, first_jdk(layout)) == ({"java.default": 17}, "17.0.9")


@pytest.mark.parametrize("settings", [{}, {"java.default": 17}])
def test_a_new_jdk_changes_neither_the_default_nor_the_records(jvm, tmp_path, settings):
    cluster = LocalCluster(tmp_path / "cluster")
    cluster.make(Layout(peers=1, settings=settings))
    make_jdk(jvm / "25", "25")
    layout = add_found_jdks(cluster.layout, (), pin_default=False)
    assert (layout.settings, first_jdk(layout), cluster.can_follow(layout)) == (settings, "17.0.9", True)


def test_a_jdk_from_java_home_stays_available_without_the_variable(tmp_path, monkeypatch):
    monkeypatch.setenv("JAVA_HOME", str(make_jdk(tmp_path / "elsewhere", "25")))
    before = add_found_jdks(Layout(settings={"java.default": 17}), (), pin_default=False)
    assert first_jdk(before) == "17.0.9"
    monkeypatch.delenv("JAVA_HOME")
    after = add_found_jdks(Layout(settings={"java.default": 25}), before.jdks, pin_default=False)
    assert first_jdk(after) == "25"


def test_a_jdk_in_a_standard_location_suffices(monkeypatch):
    monkeypatch.setenv("PATH", "")
    assert first_jdk(add_found_jdks(Layout(), (), pin_default=True)) == "17.0.9"


def test_a_missing_default_names_what_is_there_and_the_remedy():
    layout = add_found_jdks(Layout(settings={"java.default": 21}), (), pin_default=False)
    assert re.search(r"only Java 17: .*install-jdk 21.*java\.default=17", describe_missing_default(layout))
