"""System calls behave alike with Python's own functions and with the fallbacks."""

from __future__ import annotations

import os
import platform
import re
import signal
import subprocess
from pathlib import Path

import pyseccomp
import pytest

import cluster
from cluster.java.sandbox import syscalls

OPTIONAL = ((os, "memfd_create"), (os, "pidfd_open"), (signal, "pidfd_send_signal"))


@pytest.fixture(params=["native", "fallback"])
def _either_build(request, monkeypatch):
    if request.param == "fallback":
        for module, name in OPTIONAL:
            monkeypatch.delattr(module, name, raising=False)


@pytest.mark.usefixtures("_either_build")
def test_memfd_create_returns_a_named_file_that_children_do_not_inherit():
    with open(syscalls.memfd_create("sample"), "w+b", buffering=0) as file:
        file.write(b"data")
        assert os.pread(file.fileno(), 9, 0) == b"data"
        assert os.readlink(f"/proc/self/fd/{file.fileno()}") == "/memfd:sample (deleted)"
        assert not os.get_inheritable(file.fileno())


@pytest.mark.usefixtures("_either_build")
def test_a_pidfd_signals_its_process_and_raises_process_lookup_error_afterwards():
    with subprocess.Popen(["sleep", "60"]) as child:
        pidfd = syscalls.pidfd_open(child.pid)
        assert not os.get_inheritable(pidfd)
        syscalls.pidfd_send_signal(pidfd, signal.SIGKILL)
        assert child.wait(10) == -signal.SIGKILL
    with pytest.raises(ProcessLookupError):
        syscalls.pidfd_send_signal(pidfd, signal.SIGKILL)
    os.close(pidfd)
    with pytest.raises(ProcessLookupError):
        syscalls.pidfd_open(child.pid)


@pytest.mark.parametrize("machine", ["x86_64", "aarch64"])
def test_system_call_numbers_match_libseccomp(machine):
    architecture = getattr(pyseccomp.Arch, machine.upper())
    assert [pyseccomp.resolve_syscall(architecture, name) for _, name in OPTIONAL] == [
        syscalls._MEMFD_CREATE[machine],
        syscalls._PIDFD_OPEN,
        syscalls._PIDFD_SEND_SIGNAL,
    ]


def test_memfd_create_names_the_remedy_on_an_unknown_architecture(monkeypatch):
    monkeypatch.delattr(os, "memfd_create", raising=False)
    monkeypatch.setattr(platform, "machine", lambda: "s390x")
    with pytest.raises(OSError, match="on s390x; use the distribution's"):
        syscalls.memfd_create("sample")


@pytest.mark.exhaustive
def test_no_other_module_uses_functions_that_conda_forge_builds_lack():
    lacking = re.compile(
        r"\b(os\.(memfd_create|pidfd_open|copy_file_range|P_PIDFD|MFD_|RWF_)|signal\.pidfd_|fcntl\.F_\w*SEAL)"
    )
    users = [path for path in Path(cluster.__file__).parent.rglob("*.py") if lacking.search(path.read_text())]
    assert users == [Path(syscalls.__file__)]
