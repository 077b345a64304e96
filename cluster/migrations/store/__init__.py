"""Brings a job store of any release to today's schema (docs/internals/migrations.md)."""
