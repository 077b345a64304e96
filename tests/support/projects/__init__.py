"""Build files, jars and archives."""
