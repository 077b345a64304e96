"""Damage to a JDK is reported until it is repaired; an update is not."""

import os

import pytest

from cluster.java.toolchains.jdk_files import JdkFiles
from tests.support.engine.jdk_files import create_home, find_installed_home, replace_file


@pytest.fixture
def files(tmp_path):
    files = JdkFiles(create_home(tmp_path))
    assert files.check() == ""
    return files


def flip_a_bit(content):
    return content[:50_000] + bytes([content[50_000] ^ 1]) + content[50_001:]


def test_the_installed_jdk_is_sound():
    assert JdkFiles(find_installed_home()).check() == ""


@pytest.mark.parametrize(
    ("name", "damage", "error"),
    [
        ("lib/tzdb.dat", lambda path: path.unlink(), "is missing"),
        ("lib/tzdb.dat", lambda path: os.truncate(path, 5000), "is truncated"),
        ("lib/tzdb.dat", lambda path: path.write_bytes(flip_a_bit(path.read_bytes())), "was overwritten"),
        (
            "lib/tzdb.dat",
            lambda path: replace_file(path, path.read_bytes()[:-1]),
            "is truncated or malformed",
        ),
        ("lib/libzip.so", lambda path: path.unlink(), "is missing"),
        (
            "lib/libzip.so",
            lambda path: replace_file(path, path.read_bytes()[:9000]),
            "is truncated or malformed",
        ),
        ("conf/security/java.security", lambda path: os.truncate(path, 0), "is truncated or malformed"),
    ],
)
def test_damage_is_reported_until_the_file_is_restored(files, name, damage, error):
    path = files.home / name
    content = path.read_bytes()
    damage(path)
    for _ in range(2):
        assert files.check() == f"{path} {error}: install the JDK again"
    path.write_bytes(content)
    assert files.check() == ""


@pytest.mark.parametrize(
    "damage", [lambda path: path.unlink(), lambda path: os.truncate(path, 5000)], ids=["missing", "truncated"]
)
def test_damage_from_before_the_start_is_reported(tmp_path, damage):
    damage(create_home(tmp_path) / "lib/tzdb.dat")
    assert "lib/tzdb.dat is " in JdkFiles(tmp_path).check()


def test_a_package_update_of_one_file_is_counted_as_a_change(files):
    path = files.home / "lib/tzdb.dat"
    replace_file(path, flip_a_bit(path.read_bytes()))
    assert files.check() == ""
    assert files.check() == ""
    assert files.changes == 1


def test_a_new_hard_link_is_no_change(files):
    os.link(files.home / "lib/tzdb.dat", files.home / "backup")
    assert files.check() == ""
    assert files.changes == 0


def test_an_archive_that_is_unpacked_over_the_jdk_is_no_damage(files):
    path = files.home / "lib/tzdb.dat"
    path.write_bytes(flip_a_bit(path.read_bytes()))
    os.utime(path, (10**9, 10**9))
    assert files.check() == ""


def test_another_release_may_lack_a_library(files):
    (files.home / "lib/libzip.so").unlink()
    replace_file(files.home / "release", b'JAVA_VERSION="17.0.99"\n')
    assert files.check() == ""


def test_configuration_may_be_edited_in_place(files):
    (files.home / "conf/security/java.security").write_text("keystore.type=pkcs12\n")
    assert files.check() == ""
