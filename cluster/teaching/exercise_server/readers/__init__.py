"""The gateway's side of the readers: the child processes that read what teachers upload."""
