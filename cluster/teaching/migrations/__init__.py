"""Converts what earlier releases have stored for teaching into today's form."""
