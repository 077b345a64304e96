"""The JSON Schemas of assignment.yml and node.yml."""

import json
import re
from functools import cache
from pathlib import Path

import jsonschema_rs
import pytest
import yaml
from click.testing import CliRunner

from cluster.cli import main
from cluster.config import parse
from cluster.errors import ConfigError
from cluster.local.cluster import Layout
from cluster.teaching.scoring.model.settings import read_settings
from tests.documentation.blocks import blocks_of

pytestmark = pytest.mark.exhaustive

ROOT = Path(__file__).parents[3]
NODE = (ROOT / "containers/node.yml").read_text()
READERS = {"assignment.yml": lambda text: read_settings(text.encode()), "node.yml": parse}


class EditorLoader(yaml.SafeLoader):
    """To an editor, which reads YAML 1.2, `1e-6` is a number."""


EditorLoader.add_implicit_resolver("tag:yaml.org,2002:float", re.compile(r"\d+e-?\d+$"), "0123456789")


@cache
def read_schema(file):
    return json.loads(CliRunner().invoke(main, ["schema", file]).stdout)


def list_errors(file, text):
    validator = jsonschema_rs.Draft7Validator(read_schema(file))
    return [error.message for error in validator.iter_errors(yaml.load(text, EditorLoader))]


def is_accepted(file, text):
    try:
        READERS[file](text)
    except ConfigError:
        return False
    return True


def list_manual_examples():
    for page in (ROOT / "docs").rglob("*.md"):
        for block in blocks_of(page.read_text(encoding="utf-8")):
            if block.language == "yaml":
                yield block.text
            yield from re.findall(r"\.yml <<'END'\n(.*?)\nEND", block.text, re.DOTALL)


@pytest.mark.parametrize("file", READERS)
def test_the_schema_is_valid_and_describes_its_keys(file):
    schema = read_schema(file)
    assert jsonschema_rs.meta.is_valid(schema)
    for section in (schema, *schema["definitions"].values()):
        for name, key in section.get("properties", {}).items():
            assert key.get("description") or "$ref" in key, name
    assert not re.search(r"\([A-Z]\d+\)", json.dumps(schema))


def test_each_assignment_of_the_repository_is_valid():
    files = [file for top in ("examples", "cluster") for file in (ROOT / top).rglob("assignment.yml")]
    texts = [text for text in list_manual_examples() if is_accepted("assignment.yml", text)]
    assert len(files) >= 6 and len(texts) >= 15
    for text in ("", "tests: [{name: 1, expected: true}]", *texts, *(file.read_text() for file in files)):
        assert list_errors("assignment.yml", text) == [], text


def test_each_node_of_the_repository_is_valid():
    layout = Layout(peers=3)
    minimum = NODE[: re.search(r"^(gateway|java|work|sandbox):", NODE, re.MULTILINE).start()]
    texts = [text for each in list_manual_examples() for text in (each, f"{minimum}\n{each}")]
    texts = [text for text in texts if is_accepted("node.yml", text)]
    assert len(texts) >= 3
    for text in (NODE, *texts, *(yaml.safe_dump(layout.document(node)) for node in layout.ids())):
        assert list_errors("node.yml", text) == [], text


@pytest.mark.parametrize(
    ("file", "text"),
    [
        ("assignment.yml", "hiden: [a]"),
        ("assignment.yml", "hidden: a"),
        ("assignment.yml", "limits: {cpu_s: 0}"),
        ("assignment.yml", "compare: token"),
        ("assignment.yml", "groups: [{tests: a}]"),
        ("assignment.yml", "rules: [{forbid: [a b]}]"),
        ("node.yml", "cluster: a"),
        ("node.yml", f"{NODE}cluster: 7"),
        ("node.yml", f"{NODE}limits: 10"),
        ("node.yml", f"{NODE}limits_max: {{cpu: 1}}"),
    ],
)
def test_the_schema_refuses_what_the_reader_refuses(file, text):
    assert not is_accepted(file, text)
    assert list_errors(file, text)


def test_a_new_exercise_names_a_schema_in_its_own_folder(tmp_path):
    CliRunner().invoke(main, ["new", "calls", str(tmp_path)])
    named = re.match(r"# yaml-language-server: \$schema=(.+)", (tmp_path / "assignment.yml").read_text())
    assert json.loads((tmp_path / named[1]).read_text()) == read_schema("assignment.yml")
