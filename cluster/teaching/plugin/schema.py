"""The JSON Schema of assignment.yml, for `javacluster schema`."""

from cluster.teaching.cli.new import render_schema
from cluster.teaching.scoring.model.settings import FILE

RENDERERS = {FILE: render_schema}
"""The function that returns the schema, by the name of the settings file."""
