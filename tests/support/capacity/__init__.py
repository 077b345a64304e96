"""Measures what the cluster itself costs: no-op jobs through one leader, with the Java side simulated.

Everything else is as in production: sockets, TLS, durable records, logs.
"""

from cluster.wire.jobs import JobResult, Program, Run, Source, Verdict

WINDOW = "JAVACLUSTER_CAPACITY_WINDOW"
"""Environment variable: how many jobs the simulated gateway keeps in flight."""

OUTCOME = JobResult(Verdict.OK, runs=(Run(Verdict.OK, value=b"Hello world!"),))
PROGRAM = Program((Source("Hello.java", "public class Hello { public String run() { return null; } }"),))
"""The outcome and the program of every job."""
