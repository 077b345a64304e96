"""Waiting for the network so that Ctrl-C works."""

from __future__ import annotations

import sys
import threading

import pytest

from cluster.cli.interrupt import awaited, interruptible
from cluster.errors import Unavailable


@pytest.mark.parametrize("system", ["linux", "win32"])
def test_waiting_passes_on_items_and_errors(monkeypatch: pytest.MonkeyPatch, system: str) -> None:
    monkeypatch.setattr(sys, "platform", system)

    def items():
        yield from "ab"
        raise Unavailable("gone")

    waited = interruptible(items())
    assert [next(waited), next(waited)] == ["a", "b"]
    with pytest.raises(Unavailable, match="gone"):
        next(waited)
    assert list(interruptible([1, 2])) == [1, 2]
    assert awaited(threading.current_thread) is not None
    assert (awaited(threading.current_thread) is threading.current_thread()) == (system == "linux")
