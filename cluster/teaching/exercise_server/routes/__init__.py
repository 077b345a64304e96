"""The endpoints of exercises and courses, with their OpenAPI descriptions."""
