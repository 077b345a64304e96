"""A cluster whose Java side is simulated, so that a test or benchmark can send it very many jobs.

Everything else is as in production: sockets, TLS, durable records, logs.
"""

from cluster.wire.jobs import JobResult, Program, Run, Source, Verdict

WINDOW = "JAVACLUSTER_CAPACITY_WINDOW"
"""Environment variable: how many jobs the simulated gateway keeps in flight."""

OUTCOME = JobResult(Verdict.OK, runs=(Run(Verdict.OK, value=b"Hello world!"),))
PROGRAM = Program((Source("Hello.java", "public class Hello { public String run() { return null; } }"),))
"""The outcome and the program of every job."""
