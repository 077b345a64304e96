"""The program and the outcome of every job in a measurement."""

from __future__ import annotations

from cluster.wire.jobs import JobResult, Program, Run, Source, Verdict

OUTCOME = JobResult(Verdict.OK, runs=(Run(Verdict.OK, value=b"Hello world!"),))

PROGRAM = Program((Source("Hello.java", "public class Hello { public String run() { return null; } }"),))
