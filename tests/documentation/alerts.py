"""The page of alerts, from the annotations of the alert rules."""

from __future__ import annotations

import os
import re
from pathlib import Path
from typing import Any

import yaml

from tests.documentation.markdown import GENERATED

ROOT = Path(__file__).parents[2]
RULES = ROOT / "roles/monitoring/files/javacluster.rules.yml"
PAGE = ROOT / "docs/operate/alerts.md"

_CITATION = re.compile(r"(docs/[\w/-]+\.md)(?:#([\w-]+))?")
_INTRODUCTION = """\
# Alerts

Ansible installs Prometheus with these alerts on the hosts of the group `monitoring`, and replaces
`/etc/prometheus/prometheus.yml` there. To have the alerts sent, set `monitoring_alertmanagers` to the
addresses of your Alertmanagers. For Grafana, import `docs/operate/grafana-dashboard.json`.

Each alert carries the text below in its annotation `description`, and the address of its section in
`runbook`. The expressions are in `roles/monitoring/files/javacluster.rules.yml`.
"""


def read_alerts() -> list[dict[str, Any]]:
    groups = yaml.safe_load(RULES.read_text(encoding="utf-8"))["groups"]
    return [rule for group in groups for rule in group["rules"] if "alert" in rule]


def render_alerts_page() -> str:
    sections = [_render_alert(alert) for alert in read_alerts()]
    return "\n".join([GENERATED, _INTRODUCTION, *sections])


def _render_alert(alert: dict[str, Any]) -> str:
    severity = alert["labels"]["severity"].capitalize()
    delay = f"after {alert['for']}" if "for" in alert else "at once"
    description = _CITATION.sub(_render_link, alert["annotations"]["description"])
    return f"## {alert['alert']}\n\n*{severity}; fires {delay}.* {description}\n"


def _render_link(citation: re.Match[str]) -> str:
    """Turn a page's path into a link. Annotations cite paths, because notifications show plain text."""
    path, anchor = citation.groups()
    target = os.path.relpath(ROOT / path, PAGE.parent)
    fragment = f"#{anchor}" if anchor else ""
    return f"[{_find_heading(ROOT / path, anchor)}]({target}{fragment})"


def _find_heading(page: Path, anchor: str | None) -> str:
    """Return the heading with this anchor, or the page's title if there is no anchor."""
    headings: list[str] = re.findall(r"^#+ (.*)$", page.read_text(encoding="utf-8"), re.MULTILINE)
    for heading in headings:
        words = re.sub(r"[^\w\s-]", "", heading).lower().split()
        if anchor in {None, "-".join(words)}:
            return heading
    raise LookupError(f"{page} has no heading with the anchor {anchor}")
