"""JVM flags and kernel limits, computed from a job's limits."""

from __future__ import annotations

import math
import platform

import attrs

from cluster.java.sandbox.cgroups import Bounds
from cluster.limits import MIB, Limits
from cluster.wire.jobs import Options

MEMORY_MIN = 32 * MIB
"""Smallest memory of a JVM: a smaller limit is raised to this, as a JVM does not start usefully in less."""

STACK_BYTES = MIB
"""Stack size of a thread that asks for no other: that of plain `java` on 64-bit Linux."""

MAIN_STACK_BYTES = 8 * MIB
"""Stack size of the main thread, as on contest judges: recursive solutions go 50,000 calls deep."""

LARGE_STACKS = 48
"""Threads, the JVM's own among them, for whose larger stacks (`thread_stack_bytes`) RLIMIT_DATA has room."""

STACK_MIN = 512 * 1024
"""Smallest stack of the main thread: a smaller one is raised to this, as the launcher needs some itself."""
_STACK_STEP = 64 * 1024
_STACK_MAX = 1024 * MIB - _STACK_STEP
"""The JVM refuses to start with a stack above 1 GiB."""

OVERHEAD_BYTES = 128 * MIB
"""Memory that the JVM itself may use in addition to the program's heap."""

JVM_THREADS = 24
"""Threads of the JVM itself, allowed in addition to the program's."""

START_CPU_S = 10
"""Seconds of CPU time that start and warm-up of a JVM may take, on the slowest host."""

SCREEN_CPU_S = 3600.0
"""CPU time at which the kernel ends a JVM with live windows: one core for the longest interactive job."""

SCREEN_METASPACE_MIN = 32 * MIB
"""Swing's classes are not in the CDS archive, and alone can fill the metaspace of a small memory limit."""

COMPILER_THREADS = 64

OUT_OF_MEMORY = 3
"""Exit status with which `ExitOnOutOfMemoryError` ends a compiler whose heap or metaspace is full;
nothing else causes it."""

_REGIONS = 24
"""Approximate number of regions in the heap; an object larger than half a region fills whole ones."""
_REGION_MAX = 32 * MIB
_YOUNG_DIVISOR = 5
"""The young generation has at most a fifth of the heap: collecting it is cheaper than the page faults of a
larger one."""

CLASSES_BYTES = 48 * MIB
"""Size of the memory file system that holds a program's own classes and its standard input."""
SOURCES_BYTES = 256 * 1024
"""Space that `/tmp` has in addition to `tmp_bytes`, for the program's own sources."""
SHM_BYTES = MIB

DESCRIPTORS = 512
"""Open files of one sandboxed process."""


@attrs.frozen
class MemoryLayout:
    """Division of a program's memory: bytes for each part of the JVM."""

    heap: int
    region: int
    metaspace: int
    direct: int
    code: int


def divide_memory(memory_bytes: int) -> MemoryLayout:
    """Return the sizes for a memory limit: as with plain `java -Xmx`, the limit is the size of the heap."""
    heap = max(memory_bytes, MEMORY_MIN)
    side_bytes = max(heap // 8, 16 * MIB)
    region = MIB
    while 2 * region * _REGIONS <= heap and region < _REGION_MAX:
        region *= 2
    return MemoryLayout(
        heap=heap // region * region,
        region=region,
        metaspace=min(side_bytes, 256 * MIB),
        direct=side_bytes,
        code=min(side_bytes, 64 * MIB),
    )


_COMMON = (
    "-Xshare:auto",
    "-XX:-UsePerfData",
    "-XX:+DisableAttachMechanism",
    "-XX:-UseContainerSupport",
    "-XX:ErrorFile=/dev/null",
    "-Dfile.encoding=UTF-8",
    "-Dsun.stdout.encoding=UTF-8",
    "-Dsun.stderr.encoding=UTF-8",
    "-Dstdout.encoding=UTF-8",
    "-Dstderr.encoding=UTF-8",
    "-Duser.timezone=UTC",
    "-Duser.language=en",  # as plain `java` has them where LANG is not set
    "-Duser.country=US",
    "-Djava.awt.headless=true",
)


_JIT = (
    "-XX:Tier3InvocationThreshold=2000",
    "-XX:Tier3MinInvocationThreshold=1000",
    "-XX:Tier3CompileThreshold=10000",
    "-XX:Tier4InvocationThreshold=20000",
    "-XX:Tier4MinInvocationThreshold=2400",
    "-XX:Tier4CompileThreshold=60000",
    "-XX:Tier4BackEdgeThreshold=160000",
    "-XX:FreqInlineSize=120",
    "-XX:InlineSmallCode=1000",
    "-XX:-OmitStackTraceInFastThrow",  # else an exception's message would depend on when C2 finishes
)
"""The JIT compilers C1 (tier 3) and C2 (tier 4) start later than by default, and C2 inlines less: their CPU
time counts as the program's, and a short program never regains it."""

TRACE_FLAGS = (
    "-XX:TieredStopAtLevel=1",
    "-XX:CompileCommand=quiet",
    "-XX:CompileCommand=compileonly,java/*.*",
    "-XX:CompileCommand=compileonly,jdk/internal/*.*",
    "-XX:CompileCommand=compileonly,sun/nio/*.*",
    "-XX:CompileCommand=compileonly,javacluster/trace/*.*",
    "-XX:CompileCommand=dontinline,*.*",
)
"""Further flags for a traced program, which keep its methods in the interpreter: a compiled frame has 0 or
null for a variable that is not used again. `compileonly` alone would let the JDK's methods inline them."""

UNIT_TEST_FLAGS = ("-XX:DisableIntrinsic=_indexOfL,_indexOfU,_indexOfUL,_indexOfIL,_indexOfIU,_indexOfIUL",)
"""Further flags for unit tests. C2's search for a substring takes quadratic time without a safepoint, so a
collection during it would stop JUnit's timer while the search goes on."""

_ARCHIVE = ("-XX:+UnlockDiagnosticVMOptions", "-XX:ArchiveRelocationMode=0")
"""Flags that map the CDS archive at the address it was made for: at any other, every pointer in it would have
to be changed."""


_COLLECTOR = (
    "-XX:+UseG1GC",
    "-XX:MaxGCPauseMillis=5000",
    "-XX:-G1UseAdaptiveIHOP",
)
"""Garbage collector for programs: on JDK 17, only G1 can use the objects in a CDS archive (decision 12).

The flags turn off G1's work to shorten pauses: no client waits for a single pause, and a short run never
regains what that work costs. The serial collector is faster for very large maps, but it divides the heap: an
object of more than two thirds of the memory limit would not fit.
"""

_LATE_MARKING = "-XX:G1IHOP=100"
"""Makes G1 start concurrent marking only when the heap is full."""
_IHOP_RENAMED_IN = 27
_LATE_MARKING_17 = "-XX:InitiatingHeapOccupancyPercent=100"
"""The same for earlier JDKs. JDK 27 deprecates this name (JDK-8227106), 28 ignores it, and 29 refuses it."""

_NO_REFINEMENT = ("-XX:-G1UseConcRefinement",)
"""Makes G1 scan changed old objects once, in the next pause, instead of again after each change. Refinement
more than doubles the CPU time of a program that updates a large map."""
_REFINEMENT_SWITCH_SINCE = 20
_NO_REFINEMENT_17 = (
    "-XX:G1ConcRefinementThreads=0",
    "-XX:-G1UseAdaptiveConcRefinement",
    "-XX:G1ConcRefinementGreenZone=100000",  # in buffers of 256 cards: enough for a heap of 12 GiB
    "-XX:-ResizePLAB",  # with growing promotion buffers, one pause takes seconds for a map of 2 million keys
)
"""The same for JDKs that lack that flag."""

_VECTORS_FOR = 17
_VECTORS_17 = ("-XX:UseAVX=2",) if platform.machine() == "x86_64" else ()
"""At its start, JDK 17 flushes all the machine code that it has generated after each further routine. With
AVX-512 these routines are so long that the start takes a tenth longer."""

_COMMON_POOL = "-Djava.util.concurrent.ForkJoinPool.common.parallelism=3"
"""The common pool of a machine with four CPU cores. With fewer than two threads in it, `CompletableFuture`
starts non-daemon threads instead, which keep a program alive after `main`."""

_CARRIERS = 4
"""Least number of carriers of virtual threads, again as with four CPU cores. The JDK does not preempt a
virtual thread, so on a single carrier a busy one would block all others."""
_CARRIERS_SINCE = 19

_SILENT = ("-Xlog:disable", "-XX:-PrintWarnings")
"""Flags that keep the JVM's own warnings out of a program's output."""

_MESSAGES_TO_STDERR = ("-XX:+DisplayVMOutputToStderr", "-Xlog:disable", "-Xlog:all=warning,cds*=off:stderr")
"""Flags that send the JVM's own messages, such as why it does not start, to standard error: standard output
carries the compiler's responses."""


def archive_flags() -> tuple[str, ...]:
    """Return the flags for making the CDS archive: those that the archive depends on."""
    return (
        "-XX:-UsePerfData",
        "-XX:TieredStopAtLevel=1",
        *_build_heap_flags(divide_memory(Limits().memory_bytes)),
        *_ARCHIVE,
    )


def _build_heap_flags(sizes: MemoryLayout) -> tuple[str, ...]:
    """Return flags for a heap of full size from the start: a growing heap is collected before each growth."""
    return (*_COLLECTOR, f"-Xmx{sizes.heap}", f"-Xms{sizes.heap}", f"-XX:G1HeapRegionSize={sizes.region}")


def clamp_stack_bytes(stack_bytes: int, caps: Limits) -> int:
    """Return the stack size that a program gets which asks for this one; 0 stays the default.

    The maximum is the highest memory limit.
    """
    if stack_bytes <= 0:
        return 0
    steps = min(stack_bytes, caps.memory_bytes, _STACK_MAX) // _STACK_STEP
    return max(steps * _STACK_STEP, STACK_MIN)


def get_main_stack_bytes(options: Options) -> int:
    """Return the size of the main thread's stack, in bytes."""
    return options.stack_bytes or MAIN_STACK_BYTES


def get_thread_stack_bytes(options: Options) -> int:
    """Return the stack size of the threads that a program starts, in bytes."""
    return options.thread_stack_bytes or STACK_BYTES


def stack_room(limits: Limits, stack_bytes: int, caps: Limits) -> int:
    """Return the memory that a program may use beside its limit because its stack is larger than usual.

    With the limit it is never more than the highest limit, by which operators size their hosts.
    """
    return max(min(stack_bytes - MAIN_STACK_BYTES, caps.memory_bytes - limits.memory_bytes), 0)


def program_flags(
    limits: Limits,
    processors: int = 1,
    *,
    java: int = 17,
    stack_bytes: int = MAIN_STACK_BYTES,
    thread_stack_bytes: int = STACK_BYTES,
    preview: bool = False,
    uses_c2: bool = True,
    has_screen: bool = False,
) -> tuple[str, ...]:
    """Return the flags for a program's JVM.

    Of the limits, only that on memory is used here; time, output and threads are watched from outside.
    `availableProcessors` returns `processors`. For the other arguments see `PoolKey`.
    """
    sizes = divide_memory(limits.memory_bytes)
    if has_screen:
        sizes = attrs.evolve(sizes, metaspace=max(sizes.metaspace, SCREEN_METASPACE_MIN))
    carriers = f"-Djdk.virtualThreadScheduler.parallelism={max(processors, _CARRIERS)}"
    return (
        *_build_heap_flags(sizes),
        f"-XX:MaxNewSize={sizes.heap // _YOUNG_DIVISOR}",
        *_COMMON,
        *_ARCHIVE,
        *_SILENT,
        *_JIT,
        *(() if uses_c2 else ("-XX:TieredStopAtLevel=1",)),
        _LATE_MARKING if java >= _IHOP_RENAMED_IN else _LATE_MARKING_17,
        *(_NO_REFINEMENT if java >= _REFINEMENT_SWITCH_SINCE else _NO_REFINEMENT_17),
        *(_VECTORS_17 if java == _VECTORS_FOR else ()),
        # The `java` program makes the main thread, and reads only the first; the JVM reads the last.
        f"-Xss{stack_bytes}",
        f"-XX:ThreadStackSize={thread_stack_bytes // 1024}",
        f"-XX:MaxMetaspaceSize={sizes.metaspace}",
        f"-XX:CompressedClassSpaceSize={sizes.metaspace}",
        f"-XX:MaxDirectMemorySize={sizes.direct}",
        f"-XX:ReservedCodeCacheSize={sizes.code}",
        f"-XX:ActiveProcessorCount={processors}",
        _COMMON_POOL,
        *((carriers,) if java >= _CARRIERS_SINCE else ()),
        "-Djava.io.tmpdir=/tmp",
        "-Duser.home=/tmp",
        *(("--enable-preview",) if preview else ()),
    )


def compiler_flags(memory_bytes: int) -> tuple[str, ...]:
    """Return the flags for the compiler's JVM.

    Although this JVM runs for long, only its fast JIT compiler (C1) is used. The optimising one (C2) would
    work in the very minutes in which clients wait, for a gain that small programs never pay back.
    """
    heap = max(memory_bytes * 5 // 8, 64 * MIB) // MIB * MIB
    return (
        "-XX:+UseSerialGC",
        *_COMMON,
        "-XX:TieredStopAtLevel=1",
        f"-Xmx{heap}",
        f"-Xms{min(heap, 32 * MIB)}",
        f"-XX:MaxMetaspaceSize={max(memory_bytes // 4, 64 * MIB)}",
        "-XX:ReservedCodeCacheSize=64m",
        "-XX:ActiveProcessorCount=1",
        "-XX:+ExitOnOutOfMemoryError",
        *_MESSAGES_TO_STDERR,
        "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED",
        "--add-exports=jdk.compiler/com.sun.tools.javac.api=ALL-UNNAMED",
        "--add-exports=jdk.compiler/com.sun.tools.javac.code=ALL-UNNAMED",
        "--add-exports=jdk.compiler/com.sun.tools.javac.comp=ALL-UNNAMED",
        "--add-exports=jdk.compiler/com.sun.tools.javac.main=ALL-UNNAMED",
        "--add-exports=jdk.compiler/com.sun.tools.javac.tree=ALL-UNNAMED",
        "--add-exports=jdk.compiler/com.sun.tools.javac.util=ALL-UNNAMED",
    )


def data_limit(
    limits: Limits, stack_bytes: int = MAIN_STACK_BYTES, thread_stack_bytes: int = STACK_BYTES
) -> int:
    """RLIMIT_DATA, in bytes: heap, metaspace, direct and native memory and the threads' stacks together."""
    stacks = (limits.processes + JVM_THREADS) * STACK_BYTES + max(stack_bytes, MAIN_STACK_BYTES)
    stacks += LARGE_STACKS * max(thread_stack_bytes - STACK_BYTES, 0)
    return max(limits.memory_bytes, MEMORY_MIN) + OVERHEAD_BYTES + stacks + 32 * MIB


def resident_limit(limits: Limits, room: int = 0) -> int:
    """Bytes of resident memory past which the watchdog ends a run; for `room` see `stack_room`."""
    return max(limits.memory_bytes, MEMORY_MIN) + OVERHEAD_BYTES + room


@attrs.frozen
class KernelLimits:
    """Limits that the kernel enforces on one JVM.

    Attributes:
        kind: `run` or `compiler`, the JVM's purpose.
        rlimits: resource limits of the process, by `prlimit`'s names and in its units.
        rlimits_without_cgroup: further ones, used where no cgroup limits memory and threads.
        classes_bytes: size of the file system for its classes and its standard input.
    """

    kind: str
    rlimits: dict[str, int]
    rlimits_without_cgroup: dict[str, int]
    cgroup: Bounds
    tmp_bytes: int
    classes_bytes: int = CLASSES_BYTES


def program_kernel_limits(
    limits: Limits,
    processors: int = 1,
    *,
    stack_bytes: int = MAIN_STACK_BYTES,
    thread_stack_bytes: int = STACK_BYTES,
    room: int = 0,
    input_room: int = 0,
) -> KernelLimits:
    """Return the kernel's limits for a program's JVM.

    The limit on CPU time is only a last resort: the watchdog ends a program sooner. A cgroup
    counts files in the program's memory file systems as its memory. The program may fill these in addition to
    its memory limit, so the cgroup's limit includes their sizes. `input_room` is space for a large
    standard input.
    """
    threads = limits.processes + JVM_THREADS
    tmp_bytes = limits.tmp_bytes + SOURCES_BYTES
    return KernelLimits(
        kind="run",
        rlimits={
            "cpu": math.ceil(limits.cpu_s) + START_CPU_S,
            "nofile": DESCRIPTORS,
            "fsize": max(limits.tmp_bytes, 64 * MIB, input_room),
            "core": 0,
        },
        rlimits_without_cgroup={
            "data": data_limit(limits, stack_bytes, thread_stack_bytes),
            "nproc": threads,
        },
        cgroup=Bounds(
            resident_limit(limits, room) + tmp_bytes + SHM_BYTES + CLASSES_BYTES + input_room,
            threads,
            processors,
        ),
        tmp_bytes=tmp_bytes,
        classes_bytes=CLASSES_BYTES + input_room,
    )


def compiler_kernel_limits(memory_bytes: int) -> KernelLimits:
    """Return the kernel's limits for the compiler's JVM.

    There is no limit on CPU time, because this JVM runs for long: each compilation has its own.
    """
    memory = memory_bytes + OVERHEAD_BYTES
    return KernelLimits(
        kind="compiler",
        rlimits={"nofile": DESCRIPTORS, "fsize": 64 * MIB, "core": 0},
        rlimits_without_cgroup={"data": memory + 128 * MIB, "nproc": COMPILER_THREADS},
        cgroup=Bounds(memory, COMPILER_THREADS),
        tmp_bytes=MIB,
    )
