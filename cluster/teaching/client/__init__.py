"""The calls with which Python programs use exercises and courses."""
