"""The version of this software, and of the protocol between its nodes."""

__version__ = "0.10.0"

PROTOCOL_VERSION = 2
"""Carried by every datagram (N6) and by HELLO (W2); another version is refused."""
