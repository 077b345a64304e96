"""Derives the image of an earlier release from today's, whose packages it can use."""

from __future__ import annotations

import hashlib
import io
import json
import tarfile
from pathlib import Path


def derive_image(base: Path, source: Path, tag: str, output: Path) -> None:
    """Write a copy of the image `base` that runs the package `cluster` of the tree `source`."""
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w") as archive:
        archive.add(source / "cluster", "opt/release/cluster")
    digest = hashlib.sha256(layer.getvalue()).hexdigest()

    with tarfile.open(base) as original, tarfile.open(output, "w") as derived:
        (manifest,) = json.load(original.extractfile("manifest.json"))
        config = json.load(original.extractfile(manifest["Config"]))
        config["config"]["Env"].append("PYTHONPATH=/opt/release")
        config["rootfs"]["diff_ids"].append(f"sha256:{digest}")
        config["history"].append({"created_by": tag})
        for name in manifest["Layers"]:
            derived.addfile(original.getmember(name), original.extractfile(name))
        layers = [*manifest["Layers"], f"{digest}.tar"]
        files = {
            f"{digest}.tar": layer.getvalue(),
            "config.json": json.dumps(config).encode(),
            "manifest.json": json.dumps(
                [{"Config": "config.json", "RepoTags": [tag], "Layers": layers}]
            ).encode(),
        }
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            derived.addfile(entry, io.BytesIO(content))
