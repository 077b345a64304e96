"""The patch of the JDK's shutdown is whole or absent; `tests/engine/test_killed_shutdown.py` runs it."""

from __future__ import annotations

import subprocess

import pytest

from cluster.java.jdk.find import find
from cluster.java.jdk.modules_image import modules_of
from cluster.java.jdk.patches import patch_classes

SHUTDOWN_CLASS = "java/lang/Shutdown.class"

pytestmark = pytest.mark.exhaustive


@pytest.fixture(scope="module")
def shutdown_class(tmp_path_factory):
    jdk = find("")
    directory = tmp_path_factory.mktemp("modules")
    include = f"--include=/java.base/{SHUTDOWN_CLASS}"
    subprocess.run(
        [jdk.home / "bin/jimage", "extract", "--dir", directory, include, modules_of(jdk)], check=True
    )
    return (directory / "java.base" / SHUTDOWN_CLASS).read_bytes()


def test_the_jdks_class_is_patched(shutdown_class):
    assert b"HaltReport" in patch_classes({SHUTDOWN_CLASS: shutdown_class})[SHUTDOWN_CLASS]


@pytest.mark.parametrize("method", [b"halt0", b"runHooks"])
def test_a_class_that_lacks_one_of_the_calls_is_not_patched(shutdown_class, method):
    assert patch_classes({SHUTDOWN_CLASS: shutdown_class.replace(method, method.upper())}) == {}
