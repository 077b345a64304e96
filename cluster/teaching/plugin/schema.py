"""The JSON Schema of assignment.yml, for `javacluster schema`."""

from cluster.config.json_schema import format_schema, generate_schema
from cluster.teaching.scoring.model.settings import FILE, Settings


def render_schema() -> bytes:
    return format_schema(generate_schema(Settings, FILE, has_bare_texts=True))


RENDERERS = {FILE: render_schema}
"""The function that returns the schema, by the name of the settings file."""
