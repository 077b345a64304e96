"""Exercises are tested on the gateway's fakes."""

from tests.unit.gateway.conftest import gateway, no_url_builders  # noqa: F401 (fixtures)
