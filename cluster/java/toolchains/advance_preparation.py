"""Makes a release's JDK files while a node of another release still serves from the same directory.

That node holds its own files, so they stay. The steps are those of `Generation.prepare` and `Toolchain` that
write to the cache. The self-test is left to the node's start, because its JVMs would compete for memory.
"""

from __future__ import annotations

from contextlib import ExitStack
from pathlib import Path
from typing import Any

from cluster.config import JavaSettings, SandboxSettings
from cluster.java.host import libraries
from cluster.java.jdk import find, harness
from cluster.java.jdk.cache_directories import CacheDirectories
from cluster.java.jdk.readable import readable
from cluster.java.sandbox.sandbox import Sandbox


def prepare_files(reactor: Any, java: JavaSettings, sandbox: SandboxSettings, state_directory: Path) -> bool:
    """Make the files of the JDKs that a start prepares; return whether each has its CDS archive. Blocks.

    Raises:
        START_FAULTS: a node could not use one of the JDKs either.
    """
    own, further_homes = find.in_order(java)
    kits = [own, *map(find.find_further, further_homes)]
    cache = CacheDirectories(Path(java.cache_directory or state_directory), use_user_cache=java.user_cache)
    are_archived = True
    with ExitStack() as held:
        held.callback(cache.release)
        copies = libraries.prepare(java.libraries, cache.open_for_libraries(java.libraries))
        held.callback(copies.release)
        for kit in kits:
            directory = cache.open_for_jdk(kit, copies.path, further=kit is not own)
            used, copy = readable(kit, directory) if sandbox.mode == "bubblewrap" else (kit, None)
            if copy is not None:
                held.callback(copy.release)
            jar = harness.build(used, directory)
            prepared = Sandbox(reactor, sandbox, used, jar, state_directory, libraries=copies.path)
            held.callback(prepared.release)
            are_archived &= prepared.prepare()
    return are_archived
