"""Who submitted what: exports of learning platforms, and class lists."""
