"""Well-known APIs that do the same task, so that a rule against one of them is easy to evade."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from cluster.api.protection import is_covered

_STREAMS = ("Stream", "IntStream", "LongStream", "DoubleStream")


def _list_in_streams(method: str) -> tuple[str, ...]:
    return tuple(f"java.util.stream.{stream}.{method}" for stream in _STREAMS)


def _list_extremes(method: str) -> tuple[str, ...]:
    classes = ("Math", "StrictMath", "Integer", "Long", "Double")
    return (
        *(f"java.lang.{name}.{method}" for name in classes),
        f"java.util.Collections.{method}",
        *_list_in_streams(method),
    )


EQUIVALENTS: tuple[tuple[str, ...], ...] = (
    (
        "java.util.Arrays.sort",
        "java.util.Arrays.parallelSort",
        "java.util.Collections.sort",
        "java.util.List.sort",
        *_list_in_streams("sorted"),
    ),
    ("java.util.Arrays.binarySearch", "java.util.Collections.binarySearch"),
    (
        "java.lang.System.arraycopy",
        "java.lang.Object.clone",
        "java.util.Arrays.copyOf",
        "java.util.Arrays.copyOfRange",
    ),
    ("java.lang.StringBuilder.reverse", "java.lang.StringBuffer.reverse", "java.util.Collections.reverse"),
    _list_extremes("max"),
    _list_extremes("min"),
    (
        "java.lang.Math.pow",
        "java.lang.StrictMath.pow",
        "java.math.BigInteger.pow",
        "java.math.BigDecimal.pow",
    ),
    ("java.lang.Math.sqrt", "java.lang.StrictMath.sqrt", "java.lang.Math.pow"),
    ("java.lang.Math.abs", "java.lang.StrictMath.abs"),
    (
        "java.lang.Integer.parseInt",
        "java.lang.Integer.valueOf",
        "java.lang.Integer.decode",
        "java.lang.Long.parseLong",
        "java.lang.Long.valueOf",
    ),
    ("java.lang.Integer.toBinaryString", "java.lang.Long.toBinaryString"),
    ("java.lang.String.split", "java.util.regex.Pattern.split", "java.util.StringTokenizer"),
    (
        "java.util.ArrayList",
        "java.util.Vector",
        "java.util.concurrent.CopyOnWriteArrayList",
        "java.util.Collections.list",
        "java.util.stream.Collectors.toList",
    ),
    (
        "java.util.HashMap",
        "java.util.Hashtable",
        "java.util.concurrent.ConcurrentHashMap",
        "java.util.stream.Collectors.toMap",
        "java.util.stream.Collectors.groupingBy",
    ),
)
"""Each name exists in every supported JDK."""


def find_equivalents(forbidden: Collection[str], allowed: Collection[str]) -> Iterator[tuple[str, list[str]]]:
    """Yield a forbidden name of each group, with those that the rules neither forbid nor allow."""
    for group in EQUIVALENTS:
        named = next((name for name in group if name in forbidden), "")
        others = [name for name in group if not is_covered(name, [*forbidden, *allowed])]
        if named and others:
            yield named, others
