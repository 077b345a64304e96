"""Validators in C++ and Python are really built and run under bubblewrap."""

from __future__ import annotations

import shutil
import socket

import pytest

from cluster.errors import ConfigError
from cluster.teaching.scoring.contest.native import NativeValidator, Validation
from cluster.teaching.scoring.contest.programs import read_validator
from cluster.teaching.scoring.model.files import File
from cluster.teaching.scoring.model.problem import Limits, ProblemTest

pytestmark = pytest.mark.skipif(not shutil.which("bwrap"), reason="needs bubblewrap")


TEST = ProblemTest("1", File.of("1.in", b"10\n"), File.of("1.ans", b"5 5\n"), flags=("flag",))


PYTHON = """import sys
total = sum(map(int, input().split()))
open(sys.argv[3] + "judgemessage.txt", "w").write(f"{sys.argv[4]} {total}")
open(sys.argv[3] + "score.txt", "w").write("2.5")
sys.exit(42 if total == int(open(sys.argv[1]).read()) else 43)
"""


CPP = """#include <cstdio>
int main(int, char** v) {
    int n, a, b;
    return fscanf(fopen(v[1], "r"), "%d", &n) + scanf("%d %d", &a, &b) == 3 && a + b == n ? 42 : 43;
}
"""


@pytest.fixture
def build(tmp_path):
    def build(files, convention="icpc", **limits):
        program = {name: File.of(name, text.encode()) for name, text in files.items()}
        return NativeValidator(read_validator("v", program, convention), Limits(**limits), tmp_path)

    return build


def test_a_python_validator_gets_the_formats_arguments(build):
    validator = build({"v.py": PYTHON})
    assert validator.validate(TEST, b"3 7") == Validation("ok", "flag 10", 1.0, 2.5)
    assert validator.validate(TEST, b"3 8") == Validation("wrong_answer", "flag 11", 0.0)
    assert "ValueError" in validator.validate(TEST, b"x").message


@pytest.mark.exhaustive
@pytest.mark.skipif(not shutil.which("c++"), reason="needs a C++ compiler")
def test_a_cpp_validator_is_compiled(build):
    validator = build({"v.cc": CPP})
    assert [validator.validate(TEST, each).verdict for each in (b"3 7", b"3 8")] == ["ok", "wrong_answer"]
    with pytest.raises(ConfigError, match="cannot be built"):
        build({"v.cc": "nonsense"})


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("convention", "script", "verdict", "share"),
    [
        ("icpc", "exit 0", "checker_error", 1),
        ("icpc", "echo nan > $3score.txt; exit 42", "checker_error", 1),
        ("icpc", "echo 0.5 > $3score_multiplier.txt; exit 42", "ok", 0.5),
        ("testlib", "grep -q mine $2", "ok", 1),
        ("testlib", "exit 2", "wrong_answer", 0),
        ("testlib", "exit 3", "checker_error", 1),
        ("cms", "grep -q mine $3 && echo 0.25", "ok", 0.25),
        ("cms", "echo 0.0", "wrong_answer", 0),
    ],
)
def test_each_convention_reports_in_its_own_way(build, convention, script, verdict, share):
    validator = build({"build": "#!/bin/sh\ncp source run", "source": f"#!/bin/sh\n{script}"}, convention)
    decision = validator.validate(TEST, b"mine")
    assert (decision.verdict, decision.share) == (verdict, share)


def test_a_validator_reaches_no_file_variable_or_listener_of_the_user(build, tmp_path, monkeypatch):
    (private := tmp_path / "private.txt").write_text("private")
    monkeypatch.setenv("JAVACLUSTER_TOKEN", "private")
    with socket.create_server(("127.0.0.1", 0)) as listener:
        source = f"""import os, socket, sys
assert not os.path.exists({str(private)!r}) and "JAVACLUSTER_TOKEN" not in os.environ
assert not any(os.access(path, os.W_OK) for path in ("/", "/usr", "/program", sys.argv[1]))
assert socket.socket().connect_ex({listener.getsockname()!r})
os.symlink({str(private)!r}, sys.argv[3] + "judgemessage.txt")
sys.exit(42)
"""
        assert build({"v.py": source}).validate(TEST, b"") == Validation("ok")


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    "code", ["import time; time.sleep(60)", "bytearray(3 << 30)", "print('x' * (9 << 20))"]
)
def test_a_validator_beyond_its_limits_is_a_judge_error(build, code):
    validator = build({"v.py": f"{code}\nraise SystemExit(42)"}, validation_s=2)
    assert validator.validate(TEST, b"").verdict == "checker_error"
