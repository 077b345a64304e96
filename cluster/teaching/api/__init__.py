"""The JSON types of exercises and courses, which the gateway and its clients share."""
