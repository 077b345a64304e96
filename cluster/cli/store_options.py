"""The options of the commands that open a gateway's job store on its host."""

from __future__ import annotations

import os
from pathlib import Path

import click

from cluster.cli.cluster_search import advise_of_parent
from cluster.cli.options import combine, directory_option, local_cluster
from cluster.config import NodeConfig, load
from cluster.errors import ConfigError, EnvironmentFault
from cluster.ids import Role

store_options = combine(
    click.option(
        "--config",
        type=click.Path(path_type=Path, dir_okay=False),
        help="The gateway's node.yml, such as /etc/javacluster/node.yml.  [default: the local cluster's]",
    ),
    directory_option,
)
"""The options that `load_gateway` takes."""


def load_gateway(config: Path | None, directory: Path) -> NodeConfig:
    """Return the settings of the gateway that the options name."""
    if config is None:
        cluster = local_cluster(directory)
        if not cluster.exists:
            advice = advise_of_parent(directory) or "name the gateway's node.yml with --config"
            raise ConfigError(f"no local cluster is in {directory}: {advice}")
        files = [cluster.config_file(node) for node in cluster.layout.gateway_ids()]
        if len(files) > 1 and not all(load(file).gateway.jobs_store_file for file in files):
            raise ConfigError(f"each gateway has its own jobs: use --config {' or '.join(map(str, files))}")
        config = files[0]
    settings = load(config)
    if settings.me.role is not Role.GATEWAY:
        raise ConfigError(f"{config}: node {settings.node} is no gateway, so it stores no jobs")
    if not os.access(settings.state_directory, os.R_OK | os.X_OK):
        raise EnvironmentFault(
            f"{settings.state_directory}: missing or not readable: run this as root or the gateway's user, "
            "after `javacluster init`"
        )
    return settings
