"""The rules of a gradebook, which the command and the gateway share. No file or network access."""
