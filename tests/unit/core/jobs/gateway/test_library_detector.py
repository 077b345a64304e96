"""Libraries with service providers are added to programs that use the service's API."""

from __future__ import annotations

import pytest

from cluster.core.jobs.gateway.inventory import Inventory
from cluster.wire.jobs import Program, Source
from cluster.wire.runtimes import Library, Offer

H2 = Library("h2", ("org.h2",), "h", ("java.sql.Driver", "java.util.spi.ToolProvider"))
SQLITE = Library("sqlite", ("org.sqlite",), "s", ("java.sql.Driver",))
WEBP = Library("webp", ("org.webp",), "w", ("javax.imageio.spi.ImageReaderSpi",))
JUNIT = Library("junit4", ("org.hamcrest", "org.junit"))
HAMCREST = Library("hamcrest", ("org.hamcrest",))


def libraries_of(text: str, *workers: tuple[Library, ...]) -> tuple[str, ...]:
    inventory = Inventory()
    inventory.on_offers([Offer(("17",), libraries) for libraries in workers], 0.0)
    return inventory.resolve(Program((Source("", text),))).options.libraries


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("import java.sql.*;", ("h2", "sqlite")),
        ("javax.sql.DataSource source;", ("h2", "sqlite")),
        ("import javax.imageio.ImageIO;", ("webp",)),
        ("import java.util.spi.ToolProvider;", ("h2",)),
        ("import java.util.*; // no java.sql.Driver", ()),
        ("import org.hamcrest.*;", ("hamcrest",)),
        ("import org.hamcrest.*; import org.junit.*;", ("junit4",)),
    ],
)
def test_libraries_are_added_by_the_api_in_use(text, expected) -> None:
    assert libraries_of(text, (H2, HAMCREST, JUNIT, SQLITE, WEBP)) == expected


def test_workers_with_different_providers_do_not_make_a_program_unsupported() -> None:
    assert libraries_of("import java.sql.*;", (H2,), (SQLITE,)) == ("sqlite",)
    assert libraries_of("import java.sql.*; import org.h2.*;", (H2,), (SQLITE,)) == ("h2",)
