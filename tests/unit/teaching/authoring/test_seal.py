"""Sealed code sees only its folder. An audit hook can't be removed, so each case has a process."""

import subprocess
import sys

import pytest

from cluster.teaching.authoring.seal import OUTSIDE

pytestmark = pytest.mark.exhaustive

PROGRAM = """
import contextlib, os, socket, subprocess, sys
from pathlib import Path
from cluster.errors import ConfigError
from cluster.teaching.authoring.seal import seal
for statement in sys.argv[1:]:
    try:
        with seal([Path.cwd() / "inside"], []), contextlib.suppress(OSError):
            print(eval(statement), end="")
    except ConfigError as error:
        print(error, end="")
    print()
"""


def run_sealed(folder, *statements):
    (folder / "inside").mkdir()
    (folder / "inside-not").mkdir()
    for path in ("inside/a", "inside-not/a"):
        (folder / path).write_text("text")
    command = [sys.executable, "-c", PROGRAM, *statements]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, check=True).stdout.splitlines()


def test_own_files_and_imports_work(tmp_path):
    statements = ("Path('inside/../inside/a').resolve().read_text()", "'é'.encode('cp850')")
    assert run_sealed(tmp_path, *statements) == ["text", "b'\\x82'"]


def test_any_look_outside_is_refused_even_if_its_error_is_caught(tmp_path):
    statements = (
        "open('inside-not/a').read()",
        "os.listdir('inside/..')",
        "os.scandir('inside-not')",
        "os.stat('inside-not/a')",
        "os.stat('missing')",
        "open('inside-not/../inside/a').read()",
        "open(os.__file__).read()",
    )
    assert run_sealed(tmp_path, *statements) == [OUTSIDE] * len(statements)


def test_no_program_starts_and_no_socket_opens(tmp_path):
    lines = run_sealed(tmp_path, "subprocess.run([sys.executable, '-V'])", "socket.socket()")
    assert ["starts no program" in line for line in lines] == [True, True]
