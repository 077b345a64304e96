"""A clone with the defaults of Git for Windows has the bytes of the repository."""

import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]


@pytest.mark.skipif(not (ROOT / ".git").exists(), reason="needs a clone")
def test_autocrlf_changes_neither_scripts_nor_stored_inputs(tmp_path):
    def run_git(*arguments):
        command = ["git", "-c", "core.autocrlf=true", *arguments]
        return subprocess.run(command, cwd=ROOT, capture_output=True, check=True).stdout

    stored = "tests/fuzz/corpus/http.txt"
    run_git("checkout-index", f"--prefix={tmp_path}/", "containers/setup", "scripts/prepare", stored)
    assert b"\r" not in (tmp_path / "containers/setup").read_bytes()
    assert b"\r" not in (tmp_path / "scripts/prepare").read_bytes()
    assert (tmp_path / stored).read_bytes() == run_git("cat-file", "blob", f":{stored}")
