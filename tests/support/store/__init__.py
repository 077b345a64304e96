"""Job stores on SQLite and PostgreSQL, and their faults."""
