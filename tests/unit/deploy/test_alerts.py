"""Each alert leads to its procedure."""

from __future__ import annotations

import re
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[3]
PAGE = "docs/operate/alerts.md"


def test_each_alert_names_its_own_section_of_the_runbook():
    groups = yaml.safe_load((ROOT / "roles/monitoring/files/javacluster.rules.yml").read_text())["groups"]
    alerts = [rule for group in groups for rule in group["rules"] if "record" not in rule]
    links = {rule["alert"]: rule["annotations"].get("runbook") for rule in alerts}
    sections = re.findall(r"^## (\w+)$", (ROOT / PAGE).read_text(), re.MULTILINE)
    assert links == {name: f"{PAGE}#{name.lower()}" for name in sections}
