"""The commands for exercises."""
