"""The tool's configuration, in the JSON from which Canvas creates an LTI key. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from urllib.parse import urlsplit

from cluster.teaching.exercise_server.lti.messages import RESULT_SCOPE, SCORE_SCOPE


def describe_tool(login_url: str, launch_url: str, public_key: Mapping[str, str]) -> Mapping[str, object]:
    """Return the configuration. With the key itself in it, Canvas needs no route to the gateway."""
    placement = {
        "placement": "assignment_selection",
        "message_type": "LtiDeepLinkingRequest",
        "target_link_uri": launch_url,
        "selection_width": 800,
        "selection_height": 600,
    }
    extension = {
        "platform": "canvas.instructure.com",
        "domain": urlsplit(launch_url).netloc,
        "tool_id": "javacluster",
        "privacy_level": "name_only",
        "settings": {"text": "javacluster", "placements": [placement]},
    }
    return {
        "title": "javacluster",
        "description": "Java exercises with automatic grading",
        "oidc_initiation_url": login_url,
        "target_link_uri": launch_url,
        "scopes": [SCORE_SCOPE, RESULT_SCOPE],
        "public_jwk": public_key,
        "extensions": [extension],
    }
