"""The request and response models of the HTTP API, shared by the gateway and its clients."""
