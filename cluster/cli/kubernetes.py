"""`javacluster kubernetes`: the commands that the Helm chart's containers run."""

from __future__ import annotations

import os
from pathlib import Path

import click

from cluster.kubernetes.api import SecretsApi
from cluster.kubernetes.pod import prepare_pod
from cluster.kubernetes.release import parse_release
from cluster.kubernetes.secrets import update_secrets

_release_option = click.option(
    "--release", envvar="JAVACLUSTER_RELEASE", required=True, help="The chart's description of the release."
)
_DIRECTORY = click.Path(path_type=Path, exists=True, file_okay=False)


@click.group()
def kubernetes() -> None:
    """Set up the Secrets and pods of the Helm chart.

    The chart runs these commands itself.
    """


@kubernetes.command()
@_release_option
def secrets(release: str) -> None:
    """Check the settings, and create or renew the Secrets."""
    for line in update_secrets(SecretsApi(os.environ), parse_release(release)):
        click.echo(line)


@kubernetes.command()
@_release_option
@click.option("--name", required=True, help="The pod's name.")
@click.option("--address", required=True, help="The pod's IP address.")
@click.option("--secret", type=_DIRECTORY, required=True, help="Where the Secret of its role is mounted.")
@click.option("--output", type=_DIRECTORY, required=True, help="Directory for node.yml and the keys.")
def pod(release: str, name: str, address: str, secret: Path, output: Path) -> None:
    """Write the settings, keys and state file of one pod."""
    click.echo(prepare_pod(parse_release(release), name, address, secret, output))


COMMANDS = (kubernetes,)
