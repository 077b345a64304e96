"""Patches the JDK's generators of random numbers, so that `Seeds.java` can choose their seeds.

`Math.random` and `Collections.shuffle` create a `Random`, and `SplittableRandom` and the generators of
`java.util.random` start from `RandomSupport`.
"""

from __future__ import annotations

import re
from collections.abc import Mapping

from cluster.java.compile.bytecode import CannotInsert, Hook, Member, insert_hooks
from cluster.java.compile.classfile import run_steps

_SEEDS = b"javacluster/internal/Seeds"
_SEED_RANDOM = Hook(Member(_SEEDS, b"seedRandom:(J)J"), follows=True)
_SEED_THREAD = Hook(Member(_SEEDS, b"seedThread:(J)J"), follows=True)
_FIX = Hook(Member(_SEEDS, b"fix:(J)J"), follows=True)
_NANO_TIME = Member(b"java/lang/System", b"nanoTime:()J")
_HOOKS = {
    "java/util/Random.class": {
        _NANO_TIME: _SEED_RANDOM,
        Member(b"java/util/Random", b"seedUniquifier:()J"): _FIX,
    },
    "java/util/concurrent/ThreadLocalRandom.class": {
        Member(b"java/util/concurrent/atomic/AtomicLong", b"getAndAdd:(J)J"): _SEED_THREAD,
        Member(b"java/lang/Thread", b"getId:()J"): _FIX,
        Member(b"java/lang/Thread", b"threadId:()J"): _FIX,
    },
    "jdk/internal/util/random/RandomSupport.class": {
        _NANO_TIME: _SEED_THREAD,
        Member(b"java/lang/System", b"currentTimeMillis:()J"): _FIX,
    },
}

GENERATORS = rf"/java\.base/({'|'.join(map(re.escape, _HOOKS))})"
"""A regular expression for the paths of these classes in the JDK's modules file."""


def patch_generators(classes: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the patched class files by path.

    Raises:
        CannotInsert: a class is missing, or gets its seed in another way.
    """
    patched = {}
    for path, hooks in _HOOKS.items():
        patched[path] = run_steps(insert_hooks(classes.get(path, b""), hooks.get))
        if patched[path] == classes[path]:
            raise CannotInsert(f"{path} gets its seed in another way")
    return patched
