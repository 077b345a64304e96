"""`javacluster schema`: prints the JSON Schema of a settings file."""

from __future__ import annotations

import click

from cluster.config import NodeConfig
from cluster.config.json_schema import format_schema, generate_schema
from cluster.config.section import Section
from cluster.teaching.scoring.model.settings import FILE, Settings

_CLASSES: dict[str, type[Section]] = {FILE: Settings, "node.yml": NodeConfig}


def render_schema(file: str) -> bytes:
    """Return the schema of `assignment.yml` or `node.yml`."""
    return format_schema(generate_schema(_CLASSES[file], file, has_bare_texts=file == FILE))


@click.command()
@click.argument("file", type=click.Choice([*_CLASSES]))
def schema(file: str) -> None:
    """Print the JSON Schema of assignment.yml or node.yml.

    With the schema, an editor that has the YAML language server completes and checks the keys. Save the
    schema beside the YAML file, and name it there in a comment, such as
    `# yaml-language-server: $schema=./.node.schema.json`.
    """
    click.echo(render_schema(file), nl=False)
