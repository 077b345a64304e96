"""Wait until a node serves and sees the cluster as it should be; print who leads, or say what is missing.

Run on the node's host: `python -c TEXT HOST PORT TRIES PAUSE [alive=NUMBER] [former=ID]`. `alive` is how many
members must be alive, `former` a node that must not lead. One process asks until the answer is right: a
question by Ansible itself costs half a second of a processor, which a node needs to get ready.
"""

from __future__ import annotations

import http.client
import json
import sys
import time

TIMEOUT_S = 5.0


def ask(host: str, port: str, path: str) -> str:
    """Return the answer to a GET request; any other status than 200 is an error."""
    connection = http.client.HTTPConnection(host, int(port), timeout=TIMEOUT_S)
    try:
        connection.request("GET", path)
        answer = connection.getresponse()
        text = answer.read().decode(errors="replace")
    finally:
        connection.close()
    # Gateways are updated first, so they miss a new default JDK until the workers follow.
    if answer.status != http.HTTPStatus.OK and "the default JDK is missing" not in text:
        raise ValueError(f"{path}: {answer.status} {text.strip()}")
    return text


def leader(host: str, port: str, wanted: dict[str, str]) -> int:
    """Return the leader's id if the node serves and the cluster is as wanted; otherwise raise an error."""
    ask(host, port, "/readyz")
    info = json.loads(ask(host, port, "/cluster-info"))
    alive = [row["id"] for row in info["nodes"] if row["status"] == "ALIVE"]
    if info["leader"] is None:
        raise ValueError("no leader is known")
    if str(info["leader"]) == wanted.get("former"):
        raise ValueError(f"node {info['leader']} still leads")
    if "alive" in wanted and len(alive) != int(wanted["alive"]):
        raise ValueError(f"alive are {alive}, which should be {wanted['alive']}")
    return int(info["leader"])


host, port, tries, pause, *conditions = sys.argv[1:]
missing = ""
for _ in range(int(tries)):
    try:
        print(leader(host, port, dict(each.split("=") for each in conditions)))
        sys.exit()
    except (OSError, ValueError, http.client.HTTPException) as error:
        missing = f"{host}:{port}: {error!r}"
    time.sleep(float(pause))
sys.exit(missing)
