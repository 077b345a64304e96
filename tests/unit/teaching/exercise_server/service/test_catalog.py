"""A tenant's version takes bounded memory."""

import msgspec
import pytest

from cluster.errors import ConfigError
from cluster.teaching.exercise_server.service.catalog import load_version
from cluster.teaching.scoring.published.codec import VALUES_MAX
from cluster.teaching.scoring.published.version import encode_version
from tests.support.teaching.exercise_world import build_version


@pytest.mark.exhaustive
@pytest.mark.parametrize("shape", [(1, VALUES_MAX + 1), (2, VALUES_MAX - 1)])
def test_a_version_with_too_many_values_is_refused_before_it_is_decoded(shape):
    content = b"exercise 1\n" + msgspec.msgpack.encode([[[]] * shape[1]] * shape[0])
    with pytest.raises(ConfigError, match="values"):
        load_version(content, 10.0)


def test_a_statement_cannot_multiply_a_link():
    def load(count):
        statement = f"[a]: https://example.org/{'x' * 10_000}\n\n{'[a] ' * count}"
        return load_version(encode_version(build_version(statement)), 10.0)

    assert load(2).statement.count("<a href") == 2
    with pytest.raises(ConfigError, match="links"):
        load(200)
