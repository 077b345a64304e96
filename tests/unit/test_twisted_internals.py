"""Twisted has the private names that the product uses, and only one module uses them."""

import ast
import inspect
import re
from pathlib import Path

from twisted.internet import base, epollreactor, posixbase
from twisted.web import http

import cluster
from cluster import twisted_internals

PRIVATE = re.compile(r"\b_[a-z]+[A-Z]\w*")
"""The product's own names have no capitals."""


def test_twisted_has_each_private_name():
    tree = ast.parse(inspect.getsource(twisted_internals))
    names = {getattr(node, "attr", None) or getattr(node, "name", None) or "" for node in ast.walk(tree)}
    theirs = "".join(map(inspect.getsource, (http.HTTPChannel, base, posixbase, epollreactor)))
    private = {name for name in names if name.startswith("_")}
    assert len(private) == 8
    assert not {name for name in private if f"self.{name}" not in theirs}


def test_no_other_module_spells_a_private_name_as_twisted_does():
    root = Path(cluster.__file__).parent
    files = [file for folder in ("gateway", "net", "node") for file in (root / folder).rglob("*.py")]
    assert not [(file.name, name) for file in files for name in PRIVATE.findall(file.read_text())]
