"""Bundles each web page into one HTML file and one script.

During an update, each request may reach a gateway of another release. So a bundle keeps the name of its
source, which every release serves, and needs no other file to start. Its digest goes into the query.
"""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Callable, Mapping
from pathlib import Path

ON_DEMAND = ("formulas.js", "trace-stepper.js", "windows-desktop.js")
"""Modules that a page loads when it needs them. Each has its own copy of what it imports."""

ENTRIES = ("page.js", "dashboard.js", "embed.js", "exercise.js", "course.js", "teach.js")

_DIGEST_DIGITS = 32
"""As in the entity tags of `cluster.gateway.routes.assets`."""

_LIGHT_DARK = re.compile(r"light-dark\(#(\w+), ?#\w+\)")
_SHEET_LINK = r'<link rel="stylesheet" href="[./]*pages/([\w-]+\.css)">\n'


def bundle_pages(directory: Path, libraries: Mapping[str, str], bundle: Callable[..., str]) -> dict[str, str]:
    """Return the files that replace their sources, by name.

    Args:
        directory: has all sources side by side.
        libraries: the finished bundles that are loaded on demand.
        bundle: runs esbuild on a file of the directory, with further options.
    """
    sheets = {file.name: add_light_colours(bundle(file.name)) for file in sorted(directory.glob("*.css"))}
    scripts: dict[str, str] = {}
    for name in (*ON_DEMAND, *ENTRIES):
        if not (directory / name).exists():  # one of teaching's, in a tree without that folder
            continue
        finished = {**libraries, **scripts}
        script = bundle(name, *(f"--external:./{other}" for other in finished))
        script = _add_digests(script, finished)
        scripts[name] = _embed_sheets(script, sheets)
    documents = {}
    for file in directory.glob("*.html"):
        html = _inline_sheets(file.read_text("utf-8"), sheets)
        documents[file.name] = _add_digests(html, scripts)
    return {**scripts, **documents, "theme.css": sheets["theme.css"]}  # the pages of LTI link to this sheet


def add_light_colours(sheet: str) -> str:
    """Give the light theme to browsers without `light-dark()`, which esbuild does not translate."""
    colours = sorted(set(_LIGHT_DARK.findall(sheet)))
    if not colours:
        return sheet
    variables = "".join(f"--light-{colour}:#{colour};" for colour in colours)
    rule = f":root,:host{{{variables}color-scheme:light!important}}"
    with_variables = _LIGHT_DARK.sub(r"var(--light-\1,\g<0>)", sheet)
    return f"{with_variables}@supports not (color:light-dark(red,red)){{{rule}}}"


def _add_digests(text: str, files: Mapping[str, str]) -> str:
    """Append its digest to each quoted address of these files."""
    for name, content in files.items():
        digest = hashlib.sha256(content.encode()).hexdigest()[:_DIGEST_DIGITS]
        for start in '"/':
            text = text.replace(f'{start}{name}"', f'{start}{name}?v={digest}"')
    return text


def _embed_sheets(script: str, sheets: Mapping[str, str]) -> str:
    """Put the style sheets that a script names where `mount.js` looks for them."""
    named = {name: sheet for name, sheet in sheets.items() if f'"{name}"' in script}
    return f"import.meta.sheets={json.dumps(named)};\n{script}" if named else script


def _inline_sheets(html: str, sheets: Mapping[str, str]) -> str:
    """Replace the links to style sheets: each would make the browser open another connection."""
    styles = "".join(sheets[name] for name in re.findall(_SHEET_LINK, html))
    without_links = re.sub(_SHEET_LINK, "", html)
    return without_links.replace("</head>", f"<style>{styles}</style>\n</head>")
