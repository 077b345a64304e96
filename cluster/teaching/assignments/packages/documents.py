"""Typed access to the settings files of packages, with errors that name the file and the key."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from typing import Annotated, Any, NoReturn

import msgspec
from msgspec import Meta

from cluster.config.yaml import one_line, read_yaml, warn_of_repeated_keys
from cluster.errors import ConfigError
from cluster.formatting import abbreviate
from cluster.teaching.scoring.model.files import File

Positive = Annotated[float, Meta(gt=0, le=1e12)]
Points = Annotated[float, Meta(ge=0, le=1e12)]
Count = Annotated[int, Meta(ge=0, le=100_000)]


class Document:
    """A mapping from a settings file.

    Attributes:
        place: the file, and the keys that lead to the mapping.
        empty_keys: keys without a value, which `values` omits.
    """

    def __init__(self, place: str, values: object) -> None:
        if values is not None and not isinstance(values, dict):
            raise ConfigError(f"{place}: expected keys with values")
        self.place = place
        self.values: dict[str, Any] = {str(k): v for k, v in (values or {}).items() if v is not None}
        self.empty_keys = {str(key) for key in values or ()} - self.values.keys()

    @classmethod
    def read(cls, file: File | None) -> Document:
        """Parse a YAML file; a missing one has no keys."""
        if file is None:
            return cls("", None)
        text = file.text()
        try:
            return cls(file.path, read_yaml(text))
        except ConfigError as error:
            raise ConfigError(f"{file.path}: {str(error).removeprefix(f'{file.path}: ')}") from error

    def allow(self, keys: Collection[str]) -> Document:
        """Refuse all other keys, since any of them might change verdicts."""
        for key in self.values:
            if key not in keys:
                self.refuse(
                    key, "this key is unknown or not supported: remove it if judging does not need it"
                )
        return self

    def get(self, key: str, kind: Any, default: Any = None) -> Any:
        """Return a value of a type. Text is converted to numbers, as YAML reads `1e-6` as text."""
        if key not in self.values:
            return default
        try:
            return msgspec.convert(self.values[key], kind, strict=False)
        except (msgspec.ValidationError, RecursionError) as error:
            self.refuse(key, str(error))

    def words(self, key: str, default: Sequence[str] = ()) -> tuple[str, ...]:
        """Return a list, or the words of a text."""
        value = self.values.get(key, list(default))
        items = value.split() if isinstance(value, str) else value if isinstance(value, list) else [value]
        if not all(isinstance(item, str | int | float) for item in items):
            self.refuse(key, "expected a text or a list of texts")
        return tuple(map(str, items))

    def section(self, key: str) -> Document:
        """Return a nested mapping."""
        return Document(f"{self.place}: {one_line(key)}", self.values.get(key))

    def refuse(self, key: str, reason: str) -> NoReturn:
        raise ConfigError(one_line(f"{self.place}: {key}: {reason}"))


def list_repeated_keys(files: Iterable[File]) -> Iterator[str]:
    """Warn of repeated keys. They are not refused, because the formats' own tools take the last value too."""
    for file in files:
        with suppress(ConfigError):  # the package's reader has refused the file if it needs it
            read_yaml(text := file.text())
            yield from (f"{file.path}: {each.removeprefix('$.')}" for each in warn_of_repeated_keys(text))


def require_files(missing: Sequence[str], remedy: str) -> None:
    """Refuse a package whose inputs or answers have not been generated."""
    if missing:
        raise ConfigError(
            f"{abbreviate(missing)}: missing. Packages without generated tests and answers "
            f"are not supported: {remedy}"
        )
