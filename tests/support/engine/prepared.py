"""Java settings of nodes under test: a JDK that is prepared once for all of them, and a short warm-up."""

from __future__ import annotations

import os


def java_settings() -> dict[str, object]:
    """The section `java` of `node.yml`. Embedded clusters use the tests' cache without a setting."""
    return {"compiler_warmup_rounds": 1}


def cache_settings() -> dict[str, object]:
    """The settings with which a single runner uses the tests' cache, or the directory `$PREPARED_JDK`."""
    directory = os.environ.get("PREPARED_JDK")
    return {"cache_directory": directory} if directory else {"user_cache": True}
