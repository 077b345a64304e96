"""The receipt by which a retried submission or draft keeps the time of its first arrival."""

RECEIPT = "Arrival-Receipt"
"""The header of a 503 that proves when a submission or draft arrived, and of its retry."""
