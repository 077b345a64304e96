"""A worker with many slots compiles and reads classes in several processes, with the same results."""

import contextlib
import os
import select
import uuid

import psutil
import pytest

from cluster.host_resources import measure_usable_memory
from cluster.java.compile import inspector_main
from cluster.java.jdk.harness import COMPILER
from cluster.wire.jobs import Verdict
from tests.support.engine.java_driver import JavaDriver, main_class, program
from tests.support.engine.junit_runs import IMPORTS, graded, verdicts
from tests.support.waiting import eventually

PATIENCE_S = 300


@pytest.fixture(scope="module")
def worker(tmp_path_factory):
    if measure_usable_memory() < 8 * 2**30:
        pytest.skip("the pools of eight slots need 8 GiB of memory")
    driver = JavaDriver(tmp_path_factory.mktemp("large"), slots=8, java={"compiler_warmup_rounds": 1})
    yield driver
    children = psutil.Process(driver.pid).children()
    assert driver.stop() == 0
    assert not any(child.is_running() for child in children)


def find_processes(worker, argument):
    found = []
    for process in psutil.Process(worker.pid).children(recursive=True):
        with contextlib.suppress(psutil.Error):
            if process.name() != "bwrap" and argument in process.cmdline():
                found.append(process)
    return found


def make_padding():
    """Return a field that makes a class large and new."""
    return f'String padding = "{uuid.uuid4().hex * 1500}";'


def make_program_without_main():
    return program(f"class A {{ {make_padding()} }}")


@pytest.mark.lengthy
def test_inspector_gives_the_results_of_the_node(worker):
    def run_samples():
        steady = worker.outcome(program(main_class("", make_padding())))
        timed = worker.outcome(program(main_class("System.nanoTime();", make_padding())))
        refused = worker.outcome(make_program_without_main())
        tests = f"{IMPORTS} class T {{ @Test void passes() {{ }} }}"
        tested = graded(worker, tests, program=f"class A {{ {make_padding()} {{ System.exit(0); }} }}")
        assert (steady.compilation.varies, timed.compilation.varies) == (False, True)
        return steady.verdict, refused.message, refused.compilation.hints, verdicts(tested), tested.unverified

    def find_serving_inspector():
        inspectors = find_processes(worker, inspector_main.__name__)
        before = [inspector.io_counters() for inspector in inspectors]
        worker.outcome(make_program_without_main())
        if not inspectors:
            return None
        after = inspectors[0].io_counters()
        has_responded = after.write_count == before[0].write_count + 1
        return inspectors[0] if has_responded and after.write_chars - before[0].write_chars > 100 else None

    own = run_samples()
    assert find_processes(worker, inspector_main.__name__) == []
    inspector = eventually(find_serving_inspector, "an inspector returns a result", PATIENCE_S)
    responses = inspector.io_counters().write_count
    assert run_samples() == own
    assert inspector.io_counters().write_count > responses


def has_request(compiler):
    descriptor = os.open(f"/proc/{compiler.pid}/fd/0", os.O_RDONLY | os.O_NONBLOCK)
    try:
        return bool(select.select([descriptor], [], [], 0)[0])
    finally:
        os.close(descriptor)


@pytest.mark.lengthy
def test_four_compilations_are_in_progress_at_once(worker):
    def submit(count):
        for _ in range(count):
            worker.submit(make_program_without_main(), PATIENCE_S)

    def collect(count):
        assert {worker.read(PATIENCE_S).outcome.verdict for _ in range(count)} == {Verdict.COMPILE_ERROR}

    def grow():
        submit(16)
        collect(16)
        return worker.snapshot().snapshot["compilers"] == 5

    eventually(grow, "four compilers and a spare are warm", PATIENCE_S)
    compilers = find_processes(worker, COMPILER)
    try:
        for compiler in compilers:
            compiler.suspend()
        eventually(
            lambda: all(each.status() == psutil.STATUS_STOPPED for each in compilers), "they stand still"
        )
        submit(4)
        eventually(lambda: sum(map(has_request, compilers)) == 4, "four compilers have a program")
    finally:
        for compiler in compilers:
            compiler.resume()
    collect(4)
