"""Each alert leads to its procedure."""

from __future__ import annotations

from tests.documentation.alerts import PAGE, read_alerts, render_alerts_page


def test_each_alert_names_its_own_section_of_the_runbook():
    runbooks = {alert["alert"]: alert["annotations"]["runbook"] for alert in read_alerts()}
    assert runbooks
    assert runbooks == {name: f"docs/operate/alerts.md#{name.lower()}" for name in runbooks}


def test_the_generated_page_is_current():
    assert PAGE.read_text(encoding="utf-8") == render_alerts_page(), "run `python -m tests.documentation`"
