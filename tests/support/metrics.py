"""Reads a node's metrics so that a check of a removed or misspelled one fails."""

from __future__ import annotations

from prometheus_client.parser import text_string_to_metric_families


def read_metric(page: str, name: str, **labels: str) -> float:
    """Return the first sample with these labels; `name` is without `javacluster_` and `_total`.

    A label's value appears only when it is first counted, so its absence means 0.

    Raises:
        LookupError: the page has no such metric, or the metric has no such label.
    """
    full_name = f"javacluster_{name}"
    for family in text_string_to_metric_families(page):
        samples = [sample for sample in family.samples if sample.name.removesuffix("_total") == full_name]
        if not samples and family.name != full_name:
            continue
        for sample in samples:
            if unknown := labels.keys() - sample.labels.keys():
                raise LookupError(f"{full_name} has no label {min(unknown)}")
            if labels.items() <= sample.labels.items():
                return sample.value
        return 0.0
    raise LookupError(f"the node has no metric {full_name}")
