"""Self-test of a worker: compiles and runs a small program like a job, before the node offers slots."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from signal import SIGKILL

from twisted.internet.defer import CancelledError

from cluster.errors import EnvironmentFault, HostExhausted
from cluster.java.compile.compiler import Compiler
from cluster.java.compile.entry_point import Entry
from cluster.java.host.errors import fault_of
from cluster.java.sandbox.advice import explain_permission
from cluster.java.vm.one_shot import JvmTask
from cluster.java.vm.pool import RunnerPool
from cluster.java.vm.pool_key import PoolKey
from cluster.java.vm.protocol import CompilerResponse
from cluster.limits import Limits
from cluster.wire.jobs import DEFAULT_OPTIONS, Input, Run, Source, Verdict

FIRST_COMPILE_S = 60.0
"""Seconds allowed for one of the first compilations, however slow the host is at the moment."""
_WARM_S = 3600.0
"""Seconds allowed for the compiler's warm-up and the first compilation together; the warm-up also has its own
deadlines, from one response to the next."""

PROBE = Source("", 'public class Probe { public String run() { return "alive"; } }')
_LATE = frozenset({Verdict.TIME_LIMIT, Verdict.EXPIRED})
"""Verdicts on the test program, which does nothing, when the host has no CPU time for it."""
_KILLED = frozenset({Verdict.SIGNALLED, Verdict.INTERNAL_ERROR})
"""Verdicts when the host's kernel, out of memory, kills the JVM: before it has its program, or later."""
_DOUBTFUL = frozenset({*_KILLED, Verdict.MEMORY_LIMIT})
"""Verdicts with a transient cause, a host out of memory, or a permanent one: the system call filter forbids
what the JVM needs, or the memory cap is too small."""
ALIKE = 4
"""After this many identical doubtful results in a row, with growing pauses between them, the cause counts as
permanent."""


class RetryRule:
    """Decides from the result of the test program whether another attempt may succeed."""

    def __init__(self) -> None:
        self._end: object = None
        self._alike = 0

    def fault(self, run: Run, complaint: str, *, namespaces: bool) -> EnvironmentFault:
        """Convert a failed test run into a fault: HostExhausted while the cause may be transient.

        Args:
            complaint: what the JVM wrote before it had the program.
            namespaces: whether namespaces are used, and may be the cause.
        """
        said = f"the test program does not run: {run.verdict}: {run.message} {complaint}".strip()
        for output in (run.stderr, run.stdout):  # the JVM's messages: the program writes nothing
            said += f" {output.decode('utf-8', 'replace')}".rstrip()
        end = run.verdict, run.detail, run.signal, run.exit_code, run.message
        self._alike = self._alike + 1 if end == self._end else 1
        self._end = end
        late = run.verdict in _LATE or (run.verdict in _KILLED and run.signal == SIGKILL)
        doubtful = run.verdict in _DOUBTFUL and self._alike < ALIKE
        if not complaint.strip() and (late or doubtful):
            return HostExhausted(" ".join(said.split()))
        return fault_of(advice(said, namespaces))


async def run_self_test(
    pool: RunnerPool,
    compiler: Compiler,
    key: PoolKey,
    limits: Limits,
    prepare: Callable[[], Awaitable[None]],
    retry_rule: RetryRule,
    *,
    namespaces: bool,
    concurrently: bool = False,
) -> None:
    """Compile and run a test program in the same way as a job.

    Fails with EnvironmentFault, or with HostExhausted if another attempt may succeed; `retry_rule` remembers
    the earlier attempts.

    Args:
        compiler: not yet started.
        key, limits: of the program's JVM.
        prepare: makes or finds the files that JVMs start from.
        namespaces: whether namespaces are used, and may be the cause of a failure.
        concurrently: whether `prepare` runs during the compiler's warm-up, and not after it.
    """
    compiler.start()
    first = compiler.compile((PROBE,), DEFAULT_OPTIONS, FIRST_COMPILE_S, _WARM_S)
    compiler.on_hopeless = first.cancel
    if concurrently:
        try:
            await prepare()
        except BaseException:
            first.addErrback(lambda _cancelled: None)  # nobody waits for it when the compiler stops
            raise
    try:
        answer = await first
    except CancelledError:
        raise fault_of(advice(f"the compiler does not start: {compiler.complaint}", namespaces)) from None
    if not isinstance(answer, CompilerResponse):
        raise HostExhausted(f"the test compilation did not end ({answer})")
    if not answer.classes:
        raise EnvironmentFault(
            advice(f"the compiler does not work: {answer.text or answer.crash}", namespaces)
        )
    if not concurrently:
        await prepare()
    await run_probe(pool, key, limits, answer, retry_rule, namespaces=namespaces)


async def run_probe(
    pool: RunnerPool,
    key: PoolKey,
    limits: Limits,
    answer: CompilerResponse,
    retry_rule: RetryRule,
    *,
    namespaces: bool,
) -> None:
    """Run the compiled test program; fails like `run_self_test`."""
    try:
        one_shot = pool.take(key)
    except OSError as error:
        raise fault_of(f"no process can be started: {error}", error) from error
    run = await one_shot.run(JvmTask(Entry("Probe", "run"), answer.classes, Input(), limits), 60.0)
    if run.value != b"alive":
        raise retry_rule.fault(run, one_shot.startup_output, namespaces=namespaces)


def advice(problem: str, namespaces: bool) -> str:
    """Put the problem on one line, and add how to permit namespaces if these may be the cause."""
    problem = " ".join(problem.split())[:1500]
    return f"{problem}. {explain_permission()}" if namespaces else problem
