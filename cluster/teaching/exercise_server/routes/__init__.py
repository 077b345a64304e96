"""The endpoints of exercises and courses."""
