"""Runs the commands and the Python client against stand-ins for a gateway."""
