"""Reads a file of settings. The YAML loader can't, because pure code imports that loader."""

from pathlib import Path

from cluster.errors import ConfigError
from cluster.text_files import NotText, text_of


def read_file(path: Path) -> str:
    """Return the text of a settings file; raise ConfigError if it can't be read."""
    try:
        return text_of(path.read_bytes())
    except OSError as error:
        raise ConfigError(f"{path}: can't be read: {error.strerror}") from error
    except NotText as error:
        raise ConfigError(f"{path}: {error}") from error
