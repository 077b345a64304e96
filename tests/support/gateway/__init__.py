"""Gateways on fakes, and requests to them."""
