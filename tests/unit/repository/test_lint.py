"""`make lint` checks new Java and shell files, and needs no git history."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]
BAD_SHELL = "#!/bin/sh\n" + "".join(f"echo $unquoted{number}\n" for number in range(9))
BAD_JAVA = "import java.util.*;\n\nfinal class NAME {\n    List items;\n}\n"
GOOD_JAVA = "import java.util.List;\n\nfinal class NAME {\n    List<String> items;\n}\n"

HAS_LINTERS = shutil.which("shellcheck") and shutil.which("checkstyle")

pytestmark = [
    pytest.mark.exhaustive,
    pytest.mark.skipif(not HAS_LINTERS, reason="`make lint` installs the linters"),
]


class Repository:
    """An unpacked source archive with the linter and the harness. Its first files are exempt."""

    def __init__(self, path):
        self.path = path
        for name in ("cluster", "scripts"):
            shutil.copytree(ROOT / name, path / name, ignore=shutil.ignore_patterns("bundle", "__pycache__"))
        self.write(".gitignore", "__pycache__\n/build/\n")
        self.write("old/run", BAD_SHELL)
        self.write("old/Old.java", BAD_JAVA)
        names = [str(file.relative_to(path)) for file in path.rglob("*") if file.is_file()]
        self.write("scripts/lint-exempt.txt", "\n".join(names))

    def write(self, name, text):
        (self.path / name).parent.mkdir(parents=True, exist_ok=True)
        (self.path / name).write_text(text.replace("NAME", Path(name).stem))

    def lint(self):
        command = [sys.executable, "-m", "scripts.lint"]
        done = subprocess.run(command, cwd=self.path, capture_output=True, text=True, check=False)
        return done.returncode, done.stdout + done.stderr


@pytest.fixture
def repository(tmp_path):
    return Repository(tmp_path)


@pytest.mark.parametrize("is_clone", [False, True])
def test_a_bad_shell_file_fails_unless_it_is_exempt_or_ignored(repository, is_clone):
    if is_clone:
        subprocess.run(["git", "init", "--quiet", repository.path], check=True)
    repository.write("new/run", BAD_SHELL)
    repository.write("build/run", BAD_SHELL)
    status, output = repository.lint()
    assert status == 1
    assert all(text in output for text in ("new/run:2:", "SC2086", "linted 0 Java and 1 shell files"))


def test_an_exemption_without_its_file_fails(repository):
    (repository.path / "old/run").unlink()
    status, output = repository.lint()
    assert status == 1
    assert "old/run is missing" in output


JAVA = (
    "cluster/java/harness/shared/Fresh.java",
    "cluster/java/harness/unit_tests/Late.java",
    "examples/Novel.java",
)


def test_bad_new_java_files_fail_javac_and_checkstyle(repository):
    for name in JAVA:
        repository.write(name, BAD_JAVA)
    status, output = repository.lint()
    assert status == 1
    for name in JAVA:
        assert f"{name}:4: warning: [rawtypes]" in output
        assert f"{name}:1:17: " in output
    assert output.count("warning: [") == output.count("[AvoidStarImport]") == len(JAVA)


def test_good_new_java_files_pass(repository):
    for name in JAVA:
        repository.write(name, GOOD_JAVA)
    repository.write("tests/course/Student.java", BAD_JAVA)
    assert repository.lint() == (0, "linted 3 Java and 0 shell files\n")
