"""Reads an exercise's statement as GitHub reads a README, and renders it as HTML."""
