"""The training program: it does what most programs do, and the classes that it loads form the CDS archive.

A class that is not in the archive costs a program about half a millisecond. The training program runs only
when an archive is made, at a first start.
"""

from __future__ import annotations

from itertools import product

MAIN_CLASS = "Training"
SHAPES = "Shapes"

_KINDS = {"Object": "o", "int": "i", "long": "j", "double": "d"}
"""Types that string concatenation distinguishes (except `float`), each with a variable of that type.

A string counts as an object, a character as an integer.
"""

_MOST = {1: "Object int long double", 2: "Object int long double", 3: "Object int"}
"""Numbers of concatenated values, and for each the types of which every combination is trained."""


def write_shapes() -> str:
    """Return a class with each kind of string concatenation (`a + b`).

    Each kind is linked by a method of its own, which an archive can hold ready.
    """
    every = [shape for count, kinds in _MOST.items() for shape in product(kinds.split(), repeat=count)]
    joined = (" + ".join(_KINDS[kind] for kind in shape) for shape in every)
    lines = "\n".join(f'        out.append("" + {text} + ";");' for text in joined)
    fields = "static Object o = 1; static int i; static long j; static double d;"
    return (
        f"class {SHAPES} {{\n    {fields}\n    static void all(StringBuilder out) {{\n{lines}\n    }}\n}}\n"
    )
