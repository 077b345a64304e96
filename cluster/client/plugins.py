"""The base classes through which plugins add methods to the clients, such as `Client.grade`."""

from typing import TYPE_CHECKING

from cluster.extensions import load_plugins

if TYPE_CHECKING:  # a user's type checker and editor can't follow `load_plugins`, so they get the names here
    from cluster.teaching.plugin.client import ClientMethods, TwistedClientMethods
else:
    _plugins = load_plugins("client")
    ClientMethods = type("ClientMethods", tuple(each.ClientMethods for each in _plugins), {})
    TwistedClientMethods = type(
        "TwistedClientMethods", tuple(each.TwistedClientMethods for each in _plugins), {}
    )

__all__ = ["ClientMethods", "TwistedClientMethods"]
