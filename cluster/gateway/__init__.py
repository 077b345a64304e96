"""Layer 4: the HTTP interface, for clients and for the operators of a node."""
