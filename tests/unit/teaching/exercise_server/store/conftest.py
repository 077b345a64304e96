"""A job store on each database."""

from tests.support.store.postgres_store import gateway_fixture, server_fixture  # noqa: F401 (fixtures)
from tests.unit.gateway.store.conftest import jobs  # noqa: F401 (fixture)
