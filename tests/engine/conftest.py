"""Ordinary programs in real JVMs: modules run in any process, and the host is checked after each module."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.support.engine.runner_fixtures import Runner, check_no_trace, node, plain_java_on_path, words_jar

__all__ = ["node", "plain_java_on_path", "words_jar"]


@pytest.fixture(scope="module")
def java(node: Runner) -> Iterator[Runner]:
    """Provide the runner."""
    with check_no_trace(node):
        yield node
