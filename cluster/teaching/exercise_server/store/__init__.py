"""The queries of the job store's tables for exercises. `schema` defines the tables."""
