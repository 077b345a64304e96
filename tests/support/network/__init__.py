"""Ports, certificates, and the servers and proxies that tests start."""
