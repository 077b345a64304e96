"""Membership: gossip between all nodes determines which of them are alive."""
