"""Makes a version of an exercise from an assignment's folder.

`publish` calls `publication`. The other modules are the reader: a child process of a gateway that does the
same with an uploaded folder.
"""
