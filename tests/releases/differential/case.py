"""A case, and the combinations of features from which cases are built."""

import itertools
import random

import attrs

CANDIDATES = 60
"""Combinations that are tried for each one that is taken."""


@attrs.frozen
class Case:
    """Files, and a function that uses them through a `Session`.

    Attributes:
        features: words that describe the case, beginning with its kind.
    """

    features: tuple
    files: dict
    perform: object

    @property
    def name(self):
        return "+".join(self.features)


def combine_pairwise(*dimensions, conflicts=()):
    """Return combinations of one value of each dimension, in which every allowed pair of values occurs.

    `conflicts` has pairs of collections: no value of the first is combined with one of the second.
    The result depends only on the arguments.
    """
    forbidden = {frozenset(pair) for one, other in conflicts for pair in itertools.product(one, other)}
    allowed = [row for row in itertools.product(*dimensions) if forbidden.isdisjoint(_list_pairs(row))]
    rows_by_pair = {}
    for row in allowed:
        for pair in _list_pairs(row):
            rows_by_pair.setdefault(pair, []).append(row)
    rng, covered, rows = random.Random(0), set(), []
    # The pairs with the fewest rows are those of the largest dimensions, which decide the number of rows.
    for pair, candidates in sorted(rows_by_pair.items(), key=lambda item: len(item[1])):
        if pair not in covered:
            sample = [candidates[int(rng.random() * len(candidates))] for _ in range(CANDIDATES)]
            rows.append(max(sample, key=lambda row: len(set(_list_pairs(row)) - covered)))
            covered.update(_list_pairs(rows[-1]))
    return rows


def _list_pairs(row):
    return [frozenset(pair) for pair in itertools.combinations(row, 2)]
