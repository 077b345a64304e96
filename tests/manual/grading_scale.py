"""Measures how `javacluster grade` scales with the class: `python -m tests.manual.grading_scale`.

The gateway is the fake one, so the figures are those of the client alone.
"""

import os
import subprocess
import sys
import tempfile
from pathlib import Path

from tests.support.teaching.grading_gateway import GradingGateway, serving

TESTS = "".join(f"@Test void test{number}x() {{ }}\n" for number in range(40))
SOURCE = "".join(f"void test{number}x() {{ int sum = {number}; }}\n" * 10 for number in range(20))


def measure(url, students):
    """Return the CPU seconds and the peak memory in MiB for a class."""
    with tempfile.TemporaryDirectory() as name:
        files = {"bank/BankTest.java": f"import org.junit.Test; class BankTest {{ {TESTS} }}"}
        for number in range(students):
            path = f"class/Ann Lee{number}_{number}_assignsubmission_file/Bank.java"
            files[path] = f"class Bank {{ int id = {number}; {SOURCE} }}"
        for path, text in files.items():
            Path(name, path).parent.mkdir(parents=True)
            Path(name, path).write_text(text)
        command = [sys.executable, "-m", "cluster.cli", "grade", "--gateway", url]
        process = subprocess.Popen(
            [*command, f"{name}/bank", f"{name}/class"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
        )
        _pid, process.returncode, usage = os.wait4(process.pid, 0)
    assert process.returncode == 0
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024


if __name__ == "__main__":
    with serving(GradingGateway()) as address:
        for count in (30, 100, 300):
            seconds, memory = measure(address, count)
            sys.stdout.write(f"{count} submissions: {seconds:.2f} s of CPU time, {memory:.0f} MiB\n")
