"""Published assignments: their stored form, and how a gateway grades one submission with them."""
