"""Students and their submissions: exports of learning platforms, and class lists."""
