"""Programs with windows, and the clients that operate them."""
