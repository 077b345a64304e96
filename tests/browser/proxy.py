"""An nginx that serves a gateway under path prefixes, as a course's site would."""

from __future__ import annotations

import contextlib
import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

from tests.integration.live import eventually, free_base_port
from tests.support.network import nginx

MANUAL = Path(__file__).parents[2] / "docs/teach/embed.md"


@contextlib.contextmanager
def course_site(folder: Path, gateway: str, token: str = "") -> Iterator[str]:
    """Serve the manual's `/java/`, without its login, and `/plain/`, which forwards no WebSockets."""
    location = re.findall(r"```nginx\n(.*?)```", MANUAL.read_text(), re.DOTALL)[0]
    location = re.sub(r" *auth_request .*\n", "", location).replace("http://127.0.0.1:8888/", gateway)
    location = location.replace("Bearer TOKEN", f"Bearer {token}" if token else "")
    plain = re.sub(r".*(Upgrade|Connection).*\n", "", location).replace("/java/", "/plain/")
    port = free_base_port()
    (folder / "site.conf").write_text(f"server {{ listen 127.0.0.1:{port};\n{location}{plain}}}")
    user = "user root;" if os.geteuid() == 0 else ""
    (folder / "nginx.conf").write_text(nginx.WHOLE.format(folder=folder, user=user))
    process = subprocess.Popen([nginx.PROGRAM or "nginx", "-p", folder, "-c", folder / "nginx.conf"])
    try:
        eventually((folder / "pid").exists, "nginx listens")
        yield f"http://127.0.0.1:{port}/"
    finally:
        process.terminate()
        process.wait(nginx.PATIENCE_S)
