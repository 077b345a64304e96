"""A node's process: `process` connects the other modules, and starts and stops them in order."""
