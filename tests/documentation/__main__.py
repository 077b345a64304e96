"""Write the generated pages of the reference, and the measured figures.

python -m tests.documentation                    # what needs no cluster
python -m tests.documentation GATEWAY PEER...    # metrics too, from running nodes: http://127.0.0.1:8888 ...
"""

from __future__ import annotations

import sys
from urllib.request import urlopen

from tests.documentation import alerts
from tests.documentation.figures import PAGES_WITH_FIGURES, insert_figures
from tests.documentation.reference import DOCS, PAGES, STATIC, expose_optional_metrics, metrics_page

PAGES.mkdir(exist_ok=True)
for name, page in STATIC.items():
    (PAGES / name).write_text(page())
alerts.PAGE.write_text(alerts.render_alerts_page(), encoding="utf-8")
for name in PAGES_WITH_FIGURES:
    file = DOCS.parent / name
    file.write_text(insert_figures(file.read_text(encoding="utf-8")), encoding="utf-8")
if len(sys.argv) > 1:
    # The URLs are those that the caller gives.
    scraped = [urlopen(f"{url}/metrics").read().decode() for url in sys.argv[1:]]
    scraped.append(expose_optional_metrics())
    (PAGES / "metrics.md").write_text(metrics_page(scraped))
