"""Runs playbooks and roles without real hosts."""
