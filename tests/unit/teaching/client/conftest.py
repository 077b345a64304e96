"""The clients of teaching use the fixtures of the other clients."""

from tests.unit.client.conftest import gateway, url  # noqa: F401 (fixtures)
