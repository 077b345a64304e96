"""The HTTP server: connections, bounded requests, and responses to slow clients."""
