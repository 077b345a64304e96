"""Reads contest problem packages (ICPC, Polygon, CMS)."""
