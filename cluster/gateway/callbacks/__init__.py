"""Callbacks (webhooks): which URLs are allowed, and signed delivery with retries."""
