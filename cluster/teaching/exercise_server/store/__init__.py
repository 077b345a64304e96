"""The queries of the job store's tables for exercises. `gateway.store.schema` defines the tables."""
