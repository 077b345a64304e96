"""JVM flags and kernel limits, computed from a job's limits."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cluster.java.vm.flags import (
    STACK_MIN,
    archive_flags,
    clamp_stack_bytes,
    compiler_flags,
    compiler_kernel_limits,
    divide_memory,
    get_main_stack_bytes,
    program_flags,
    program_kernel_limits,
    resident_limit,
    stack_room,
)
from cluster.limits import MIB, Limits
from cluster.wire.jobs import Options


@given(st.integers(1, 64 * 1024 * MIB))
def test_all_memory_areas_are_positive_and_the_heap_is_the_largest(memory: int) -> None:
    parts = divide_memory(memory)
    assert min(parts.heap, parts.metaspace, parts.direct, parts.code) >= MIB
    assert max(memory, 32 * MIB) * 7 // 8 <= parts.heap <= max(memory, 32 * MIB)


def test_flags_follow_the_limits() -> None:
    flags = program_flags(Limits(memory_bytes=256 * MIB))
    assert f"-Xmx{256 * MIB}" in flags
    assert f"-XX:MaxDirectMemorySize={32 * MIB}" in flags
    assert "-XX:+DisableAttachMechanism" in flags
    assert "-XX:ActiveProcessorCount=1" in flags
    assert all(flag.startswith("-") for flag in (*flags, *compiler_flags(512 * MIB)))


@pytest.mark.parametrize("flags", [program_flags(Limits()), compiler_flags(512 * MIB)])
def test_the_flags_disable_jvm_files_and_container_sizing(
    flags: tuple[str, ...],
) -> None:
    """A JVM writes no attach, performance or dump files, and sizes itself by its limits, not by the host."""
    assert {
        "-XX:+DisableAttachMechanism",
        "-XX:-UsePerfData",
        "-XX:ErrorFile=/dev/null",
        "-XX:-UseContainerSupport",
        "-XX:ActiveProcessorCount=1",
    } <= set(flags)


def test_a_program_gets_the_stack_that_it_asks_for_within_bounds() -> None:
    caps = Limits(memory_bytes=512 * MIB)
    assert f"-Xss{64 * MIB}" in program_flags(Limits(), stack_bytes=64 * MIB)
    asked = {0: 0, -1: 0, 1: STACK_MIN, 64 * MIB: 64 * MIB, 2**40: 512 * MIB}
    assert {asks: clamp_stack_bytes(asks, caps) for asks in asked} == asked
    assert clamp_stack_bytes(2**40, Limits(memory_bytes=2**40)) < 1024 * MIB, "or the JVM does not start"


@given(st.integers(32, 512), st.integers(0, 2**40))
def test_memory_and_stack_together_stay_below_the_highest_memory(memory: int, asked: int) -> None:
    """A host is sized by the highest limits, and no option of a program changes that."""
    caps = Limits(memory_bytes=512 * MIB)
    limits = Limits(memory_bytes=memory * MIB)
    stack = get_main_stack_bytes(Options(stack_bytes=clamp_stack_bytes(asked, caps)))
    room = stack_room(limits, stack, caps)
    assert resident_limit(limits) <= resident_limit(limits, room) <= resident_limit(caps)
    kernel_limits = program_kernel_limits(limits, stack_bytes=stack, room=room)
    assert kernel_limits.cgroup.memory_bytes <= program_kernel_limits(caps).cgroup.memory_bytes
    assert kernel_limits.rlimits_without_cgroup["data"] >= limits.memory_bytes + stack


def test_the_main_thread_has_a_larger_stack_than_others() -> None:
    """The last flag counts for the JVM's threads, the first for the one that the `java` program makes."""
    flags = program_flags(Limits())
    assert flags.index(f"-Xss{8 * MIB}") < flags.index("-XX:ThreadStackSize=1024")


@pytest.mark.parametrize(
    ("memory", "classes", "code"),
    [
        (1, 16, 16),
        (32, 16, 16),
        (128, 16, 16),
        (256, 32, 32),
        (512, 64, 64),
        (1024, 128, 64),
        (4096, 256, 64),
    ],
)
def test_classes_and_machine_code_have_their_parts_of_the_memory(
    memory: int, classes: int, code: int
) -> None:
    """Each part is an eighth, but neither less than a JVM needs to start nor more than it can use (M17)."""
    flags = program_flags(Limits(memory_bytes=memory * MIB))
    sizes = [flag for flag in flags if "Metaspace" in flag or "ClassSpace" in flag or "CodeCache" in flag]
    assert sorted(sizes) == [
        f"-XX:CompressedClassSpaceSize={classes * MIB}",
        f"-XX:MaxMetaspaceSize={classes * MIB}",
        f"-XX:ReservedCodeCacheSize={code * MIB}",
    ]


@pytest.mark.parametrize(("memory", "classes"), [(64, 64), (512, 128), (1024, 256)])
def test_the_compilers_memory_areas_scale_with_its_limit(memory: int, classes: int) -> None:
    """A compiler that has used up a part ends, with an exit status that says so."""
    flags = compiler_flags(memory * MIB)
    assert "-XX:+ExitOnOutOfMemoryError" in flags
    assert f"-XX:MaxMetaspaceSize={classes * MIB}" in flags
    assert "-XX:ReservedCodeCacheSize=64m" in flags


@pytest.mark.parametrize(("tmp", "file"), [(1, 64), (64, 64), (200, 200)])
def test_the_file_size_limit_allows_one_file_to_fill_tmp(tmp: int, file: int) -> None:
    """The limit is never less than the archive of a small program's classes takes."""
    assert program_kernel_limits(Limits(tmp_bytes=tmp * MIB)).rlimits["fsize"] == file * MIB
    assert compiler_kernel_limits(512 * MIB).rlimits["fsize"] == 64 * MIB


def test_the_kernel_bounds_threads_files_and_memory() -> None:
    kernel_limits = program_kernel_limits(Limits(processes=64, cpu_s=4.2))
    bounds = kernel_limits.rlimits | kernel_limits.rlimits_without_cgroup
    assert bounds["nproc"] == 88
    assert bounds["core"] == 0
    assert bounds["nofile"] == compiler_kernel_limits(512 * MIB).rlimits["nofile"] == 512
    assert bounds["data"] > 256 * MIB
    assert bounds["cpu"] >= 5


@pytest.mark.parametrize(("processors", "carriers"), [(1, 4), (8, 8)])
def test_virtual_threads_have_at_least_four_carriers(processors: int, carriers: int) -> None:
    flags = program_flags(Limits(), processors, java=21)
    assert f"-Djdk.virtualThreadScheduler.parallelism={carriers}" in flags


@pytest.mark.parametrize(
    ("java", "name"),
    [(17, "InitiatingHeapOccupancyPercent"), (26, "InitiatingHeapOccupancyPercent"), (27, "G1IHOP")],
)
def test_the_marking_threshold_has_the_name_that_the_jdk_knows(java, name):
    flags = (*program_flags(Limits(), java=java), *archive_flags())
    assert [flag for flag in flags if "Occupancy" in flag or "G1IHOP" in flag] == [f"-XX:{name}=100"]
