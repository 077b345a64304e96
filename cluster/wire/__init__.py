"""Encodes messages to bytes and decodes them. Pure: no socket, no clock, no Twisted."""
