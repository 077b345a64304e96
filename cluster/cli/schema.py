"""`javacluster schema`: prints the JSON Schema of a settings file."""

from __future__ import annotations

import click

from cluster.config import NodeConfig
from cluster.config.json_schema import format_schema, generate_schema
from cluster.extensions import load_plugins

_RENDERERS = {"node.yml": lambda: format_schema(generate_schema(NodeConfig, "node.yml"))}

for _plugin in load_plugins("schema"):
    _RENDERERS = _plugin.RENDERERS | _RENDERERS


@click.command()
@click.argument("file", type=click.Choice([*_RENDERERS]))
def schema(file: str) -> None:
    """Print the JSON Schema of assignment.yml or node.yml.

    With the schema, an editor that has the YAML language server completes and checks the keys. Save the
    schema beside the YAML file, and name it there in a comment, such as
    `# yaml-language-server: $schema=./.node.schema.json`.
    """
    click.echo(_RENDERERS[file](), nl=False)
