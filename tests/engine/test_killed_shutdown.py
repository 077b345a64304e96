"""A kill from outside during a JVM's shutdown costs no verdict, and a program can't imitate one."""

from __future__ import annotations

import os
import signal
from pathlib import Path

import pytest

from cluster.wire.jobs import Run, Verdict
from tests.support.engine.java_driver import JavaDriver, main_class, program
from tests.support.programs.holds import Hold
from tests.support.waiting import eventually

HOLD = Hold()
WAIT_FOR_KILL = f"""
    static Thread waiter(Runnable rest) {{
        return new Thread(() -> {{
            try {{
                {HOLD.statement}
            }} catch (Exception e) {{
                throw new IllegalStateException(e);
            }}
            rest.run();
        }});
    }}
    static void hook(Runnable rest) {{ Runtime.getRuntime().addShutdownHook(waiter(rest)); }}
"""
PRINT = '() -> System.out.print("end")'


def count_kills(java: JavaDriver) -> int:
    return java.snapshot().snapshot["struck"]


def read_parent(pid: int) -> int:
    return int(Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1])


def run_with_kill(java: JavaDriver, body: str, *, kills_bubblewrap: bool = False) -> Run:
    kills_before = count_kills(java)
    java.submit(program(main_class(body, WAIT_FOR_KILL)))
    (pid,) = HOLD.wait()
    os.kill(read_parent(pid) if kills_bubblewrap else pid, signal.SIGKILL)
    eventually(lambda: pid not in HOLD.list_jvms(), "the JVM has ended")
    HOLD.release_until(java.has_reply)
    (run,) = java.read().outcome.runs
    assert count_kills(java) == kills_before + 1
    return run


@pytest.mark.parametrize(
    ("body", "kills_bubblewrap"),
    [
        pytest.param(f"hook({PRINT});", False, id="after main"),
        pytest.param(f"hook({PRINT}); System.exit(0);", False, id="in System.exit"),
        pytest.param(f"waiter({PRINT}).start();", False, id="before the last thread ends"),
        pytest.param(f"hook({PRINT});", True, id="bubblewrap"),
    ],
)
def test_a_correct_program_that_is_killed_during_its_shutdown_runs_again(java, body, kills_bubblewrap):
    run = run_with_kill(java, body, kills_bubblewrap=kills_bubblewrap)
    assert run.verdict is Verdict.OK
    assert run.stdout == b"end"


@pytest.mark.parametrize(
    ("body", "exit_code"),
    [
        (f"hook({PRINT}); System.exit(3);", 3),
        (f"hook({PRINT}); throw new IllegalStateException();", 1),
        ("hook(() -> Runtime.getRuntime().halt(137));", 137),
    ],
)
def test_a_failing_program_that_is_killed_during_its_shutdown_keeps_its_exit_code(java, body, exit_code):
    run = run_with_kill(java, body)
    assert run.verdict is Verdict.RUNTIME_ERROR
    assert run.exit_code == exit_code


@pytest.mark.parametrize(
    "body",
    [
        "System.exit(137);",
        "System.exit(137 + 256);",
        "System.exit(137 - 256);",
        "Runtime.getRuntime().halt(137);",
        "Runtime.getRuntime().addShutdownHook(new Thread(() -> Runtime.getRuntime().halt(137)));",
    ],
)
def test_a_program_that_chooses_the_exit_code_of_a_kill_runs_only_once(java, body):
    kills_before = count_kills(java)
    run = java.run(main_class(body))
    assert run.verdict is Verdict.RUNTIME_ERROR
    assert run.exit_code == 137
    assert count_kills(java) == kills_before


def test_a_shutdown_hook_counts_against_the_time_limit(java):
    run = java.run(main_class(f"hook({PRINT});", WAIT_FOR_KILL), wall_s=0.3)
    assert run.verdict is Verdict.TIME_LIMIT
    assert run.stdout == b""
