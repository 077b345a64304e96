"""The points for style, from Checkstyle."""
