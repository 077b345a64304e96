"""The commands of teaching use the fixtures of the other commands."""

from tests.unit.cli.conftest import dead_port, gateway, program  # noqa: F401 (fixtures)
