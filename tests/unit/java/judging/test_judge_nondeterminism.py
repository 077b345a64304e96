"""A nondeterministic checker or interactor makes the whole outcome nondeterministic (C2)."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any, cast

import pytest

from cluster.java.judging.judge import Judge
from cluster.wire.jobs import Compilation, Judging


@pytest.mark.parametrize("role", ["checker", "interactor"])
@pytest.mark.parametrize("program_varies", [False, True])
@pytest.mark.parametrize("helper_varies", [False, True])
def test_c2_helper_counts_like_the_program(role: str, program_varies: bool, helper_varies: bool) -> None:
    helper: Any = SimpleNamespace(program=SimpleNamespace(compilation=Compilation(varies=helper_varies)))
    judge = Judge(cast(Any, None), Judging(()), sources=(), **{role: helper})
    assert judge.mark(Compilation(varies=program_varies)).varies is (program_varies or helper_varies)
