"""The most expensive requests of each route, and how long they keep a gateway from serving others."""
