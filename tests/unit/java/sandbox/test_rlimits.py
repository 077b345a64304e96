"""Priority and resource limits of a new JVM, set from outside."""

from __future__ import annotations

import os
import resource
import subprocess
import sys

import pytest

from cluster.java.sandbox.rlimits import bound


def test_a_limit_is_never_raised() -> None:
    with subprocess.Popen(["bash", "-c", "ulimit -n 300; echo; read _"], stdin=-1, stdout=-1) as child:
        assert child.stdout is not None
        child.stdout.readline()
        bound(child.pid, {"nofile": 500, "core": 0})
        assert resource.prlimit(child.pid, resource.RLIMIT_NOFILE) == (300, 300)
        child.communicate(b"\n")


_BOUND_ANOTHERS = """
import subprocess
from cluster.java.sandbox.rlimits import bound, lower_priority, may_bound_others, may_renice_others
child = subprocess.Popen(["setpriv", "--reuid=65534", "sh", "-c", "echo; read _"], stdin=-1, stdout=-1)
child.stdout.readline()
def able(what, *how):
    try:
        what(child.pid, *how)
    except PermissionError:
        return False
    return True
renice, limit = able(lower_priority), able(bound, {"core": 0})
child.kill()
assert (may_renice_others(), may_bound_others()) == (renice, limit), (renice, limit)
"""


@pytest.mark.skipif(os.geteuid() != 0, reason="another user's process is needed")
@pytest.mark.parametrize("lost", ["-sys_nice", "-sys_resource"])
def test_a_node_knows_whether_it_may_bound_other_users_processes(lost: str) -> None:
    """Root with all capabilities may; root in a container lacks some."""
    for rights in ([], [f"--bounding-set={lost}"]):
        argv = ["setpriv", "--inh-caps=-all", *rights, sys.executable, "-c", _BOUND_ANOTHERS]
        done = subprocess.run(argv, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr
