"""The fuzz target for changes of single keys in an assignment.yml."""

from __future__ import annotations

from cluster.errors import ConfigError
from cluster.teaching.api.authoring import SettingsChange
from cluster.teaching.authoring.settings_text import change_settings
from cluster.teaching.scoring.templates import KINDS, read_template
from tests.fuzz.target import Target, require

_CHANGES = {"title": "A: b", "calls": ["A.f(1, 2)"], "limits": {"wall_s": 1}, "hidden": None}


def change(data: bytes) -> None:
    """Change some keys of any text."""
    text = data.decode(errors="replace")
    try:
        before = change_settings(SettingsChange(text)).values
        after = change_settings(SettingsChange(text, _CHANGES)).values
    except ConfigError:
        return
    expected = before | _CHANGES
    del expected["hidden"]
    require(after == expected, "only the changed keys have other values")


def _list_seeds() -> tuple[bytes, ...]:
    layouts = (
        b"calls:\n- a\n-\n  b\ntitle: |\n  c\n",
        b"{hidden: &a [1], ? b : *a}",
        b"limits:\n  cpu_s:\n? a",
    )
    return (*(read_template(kind)["assignment.yml"] for kind in KINDS), *layouts)


TARGETS = (Target("settings_text", "an error, or only the wanted changes", change, _list_seeds),)
