"""Which response raises which exception."""

from __future__ import annotations

import importlib
import inspect
import pickle
import pkgutil

import pytest

from cluster import client, errors
from cluster.api.schemas import (
    ProgramResult,
)
from cluster.client import (
    Refused,
)
from cluster.client.encoding import decode_response
from cluster.client.errors import Rejected, Response, error_detail, parse_retry_after
from cluster.errors import RemoteProtocolError, Unavailable
from cluster.teaching.scoring.model.settings_errors import SettingError
from cluster.wire.jobs import Verdict

pytestmark = pytest.mark.teaching


@pytest.mark.parametrize(
    ("status", "error"),
    [
        (400, Rejected),
        (409, Rejected),
        (413, Rejected),
        (422, Rejected),
        (429, Refused),
        (500, RemoteProtocolError),
        (502, Unavailable),
        (503, Refused),
        (504, Unavailable),
    ],
)
def test_each_status_raises_its_exception(status: int, error: type[Exception]) -> None:
    body = b'{"title": "T", "detail": "what to do"}'
    with pytest.raises(error, match="what to do") as caught:
        decode_response(Response(status, {"retry-after": "7"}, body), ProgramResult)
    assert type(caught.value) is error
    if isinstance(caught.value, Unavailable):
        assert caught.value.retry_after_s == 7


def test_a_foreign_response_is_reported() -> None:
    with pytest.raises(RemoteProtocolError, match="not a gateway's response"):
        decode_response(Response(200, {}, b"<html>"), ProgramResult)
    assert error_detail(Response(400, {}, b"plain text\nmore")) == "plain text"
    assert [parse_retry_after(text) for text in ("3", "", "soon", "\u0663")] == [3, 1, 1, 1]


def list_error_classes():
    """Return the exceptions that the client's modules define or import, and one of `Client.grade`."""
    names = [module.name for module in pkgutil.iter_modules(client.__path__, "cluster.client.")]
    classes = {SettingError}
    for module in (errors, *map(importlib.import_module, names)):
        for _name, kind in inspect.getmembers(module, inspect.isclass):
            if issubclass(kind, Exception) and kind.__module__.startswith("cluster."):
                classes.add(kind)
    return sorted(classes - {errors.ProtocolError}, key=str)


@pytest.mark.parametrize("kind", list_error_classes())
def test_error_survives_pickling_with_its_message_and_attributes(kind):
    values = {"status": 401, "retry_after_s": 7.0, "result": ProgramResult(job="j", verdict=Verdict.OK)}
    _self, *parameters = inspect.signature(kind.__init__).parameters
    error = kind(*(values.get(name, name) for name in parameters))
    restored = pickle.loads(pickle.dumps(error))
    assert type(restored) is kind
    assert str(restored) == str(error)
    assert vars(restored) == vars(error)
