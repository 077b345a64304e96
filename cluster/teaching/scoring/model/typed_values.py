"""Converts each scalar of a YAML document by the type of its own field, so that texts need no quotes."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from typing import Any, get_args, get_origin

import msgspec

from cluster.config.schema_errors import Place, fields_of, is_section, list_members, written
from cluster.config.yaml import Scalar

_LEADING_ZEROS = re.compile(r"\+?0[0-9_]{1,100}")


def convert_scalars(document: object, schema: type[msgspec.Struct], warnings: list[str]) -> Any:
    """Return the plain values of a result of `read_scalars`. A scalar that fits no type stays a text.

    Where a text is expected, `1.10` is as written. So are `null` and `no` in lists and in maps of names,
    which hold the inputs, outputs and names of tests. Elsewhere, a key with `null` for a text is left out,
    and `no` stays a boolean, which the schema refuses: neither must become the name of a file.
    """
    return _convert(document, schema, (), warnings, is_item=False)


def _convert(value: object, kind: Any, place: Place, warnings: list[str], *, is_item: bool) -> Any:
    if isinstance(value, Scalar):
        return _convert_scalar(value, kind, is_item=is_item)
    members = list_members(kind)
    if isinstance(value, list):
        item = next((get_args(each)[0] for each in members if get_origin(each) is tuple), str)
        return [_convert(each, item, (*place, at), warnings, is_item=True) for at, each in enumerate(value)]
    assert isinstance(value, dict)  # noqa: S101 (for the type checker)
    if section := next(filter(is_section, members), None):
        return dict(_convert_section(value, section, place, warnings, is_item=is_item))
    item = next((get_args(each)[1] for each in members if get_origin(each) is dict), str)
    return {key: _convert(each, item, (*place, key), warnings, is_item=True) for key, each in value.items()}


def _convert_section(
    values: dict[str, object], section: Any, place: Place, warnings: list[str], *, is_item: bool
) -> Iterator[tuple[str, Any]]:
    kinds = {field.encode_name: field.type for field in fields_of(section)}
    for key, value in values.items():
        kind = kinds.get(key, Any)
        if isinstance(value, Scalar) and value.value is None and str in list_members(kind):
            if not is_item:
                continue
            if value.text:
                warnings.append(
                    f"{written((*place, key))}: `{value.text}` is taken as a text: "
                    "put it in quotes, or remove the key"
                )
        yield key, _convert(value, kind, (*place, key), warnings, is_item=is_item)


def _convert_scalar(scalar: Scalar, kind: Any, *, is_item: bool) -> object:
    if str in list_members(kind):
        return scalar.value if isinstance(scalar.value, bool) and not is_item else scalar.text
    # To YAML 1.1, `010` is octal.
    is_padded = _LEADING_ZEROS.fullmatch(scalar.text)
    value = int(scalar.text.replace("_", "")) if is_padded else scalar.value
    with suppress(msgspec.ValidationError):
        return msgspec.convert(value, kind)
    with suppress(msgspec.ValidationError):  # to YAML 1.1, `1e-6` is a text
        return msgspec.convert(scalar.text, kind, strict=False)
    return scalar.text
