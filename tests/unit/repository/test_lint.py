"""`make lint` checks new Java and shell files, and leaves those of the baseline alone."""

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

pytestmark = pytest.mark.skipif(
    not (shutil.which("shellcheck") and shutil.which("checkstyle")), reason="`make lint` installs the linters"
)


class Repository:
    """A repository with the linter and the harness, whose first commit is the baseline."""

    def __init__(self, path):
        self.path = path
        for name in ("cluster", "scripts"):
            shutil.copytree(ROOT / name, path / name, ignore=shutil.ignore_patterns("bundle"))
        self.write(".gitignore", "__pycache__\n")
        self.write("old/run", BAD_SHELL)
        self.write("old/Old.java", BAD_JAVA)
        self.git("init")
        self.commit()
        self.git("tag", "baseline")

    def git(self, *arguments):
        author = ("-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgSign=false")
        subprocess.run(["git", *author, *arguments], cwd=self.path, capture_output=True, check=True)

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--message", "change")

    def write(self, name, text):
        (self.path / name).parent.mkdir(parents=True, exist_ok=True)
        (self.path / name).write_text(text.replace("NAME", Path(name).stem))

    def lint(self, baseline="baseline"):
        command = [sys.executable, "-m", "scripts.lint", baseline]
        done = subprocess.run(command, cwd=self.path, capture_output=True, text=True, check=False)
        return done.returncode, done.stdout + done.stderr


@pytest.fixture
def repository(tmp_path):
    return Repository(tmp_path)


def test_baseline_files_stay_exempt_after_moves_and_rewrites(repository):
    repository.git("mv", "old", "moved")
    repository.commit()
    repository.write("moved/run", "#!/bin/sh\ncd $1\n")
    repository.commit()
    repository.git("mv", "moved", "staged")
    assert repository.lint() == (0, "linted 0 Java and 0 shell files\n")


def test_a_bad_new_shell_file_fails_even_with_the_name_of_an_old_one(repository):
    repository.git("mv", "old", "moved")
    repository.commit()
    repository.write("old/run", BAD_SHELL)
    repository.commit()
    repository.write("untracked.sh", BAD_SHELL)
    status, output = repository.lint()
    assert status == 1
    assert all(text in output for text in ("old/run:2:", "untracked.sh:2:", "SC2086"))
    assert "moved/" not in output


def test_a_missing_baseline_is_reported(repository):
    assert "NOT linted without commit absent: git fetch --unshallow" in repository.lint("absent")[1]


JAVA = (
    "cluster/java/harness/shared/Fresh.java",
    "cluster/java/harness/unit_tests/Late.java",
    "examples/Novel.java",
)


@pytest.mark.exhaustive
def test_bad_new_java_files_fail_javac_and_checkstyle(repository):
    for name in JAVA:
        repository.write(name, BAD_JAVA)
    status, output = repository.lint()
    assert status == 1
    for name in JAVA:
        assert f"{name}:4: warning: [rawtypes]" in output
        assert f"{name}:1:17: " in output
    assert output.count("warning: [") == output.count("[AvoidStarImport]") == len(JAVA)


@pytest.mark.exhaustive
def test_good_new_java_files_pass(repository):
    for name in JAVA:
        repository.write(name, GOOD_JAVA)
    repository.write("tests/course/Student.java", BAD_JAVA)
    assert repository.lint() == (0, "linted 3 Java and 0 shell files\n")
