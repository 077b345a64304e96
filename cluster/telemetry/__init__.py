"""Layer 4: logs, metrics, and notifications to the service manager."""
