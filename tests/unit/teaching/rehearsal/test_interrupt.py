"""SIGTERM ends a rehearsal as Ctrl-C does."""

import asyncio
import gc
import signal

import pytest

from cluster.teaching.rehearsal.rehearsal import interrupt


def test_a_signal_within_a_students_task_logs_no_traceback(caplog):
    async def work():
        interrupt(signal.SIGTERM, None)
        await asyncio.sleep(60)

    async def rehearse():
        async with asyncio.TaskGroup() as tasks:
            await asyncio.wait([tasks.create_task(work())])

    with pytest.raises(KeyboardInterrupt):
        asyncio.run(rehearse())
    gc.collect()
    assert caplog.records == []


def test_a_signal_before_the_scenes_interrupts_at_once():
    with pytest.raises(KeyboardInterrupt):
        interrupt(signal.SIGTERM, None)
