"""All knowledge of how earlier releases stored their data, so that the rest of the code knows one format.

Each module takes data in any stored form and returns today's. It has no I/O of its own: a step for the store
gets a function that runs statements. Today's data passes unchanged, so a migration can run again. The
requests of the last release's own client are converted here too. Other code that only keeps an old program
working does not belong here.
"""
