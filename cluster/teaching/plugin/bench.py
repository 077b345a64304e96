"""`PARTS` adds the exam's rehearsal to `javacluster bench`."""

from cluster.teaching.cli.bench import EXAM

PARTS = {"exam": EXAM}
