"""Reads folders and zip files, and extracts the program from the files of a submission."""
