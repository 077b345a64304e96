"""The HTTP interface, for clients and for the operators of a node."""
