"""All commands of `javacluster`, by the words that select them."""

import click

from cluster.cli import main


def list_commands():
    """Return the context of each command and group; the root's words are empty."""
    return dict(_walk("", click.Context(main, info_name="javacluster", **main.context_settings)))


def _walk(words, context):
    yield words, context
    group = context.command
    for name in group.list_commands(context) if isinstance(group, click.Group) else ():
        child = click.Context(group.get_command(context, name), context, name)
        yield from _walk(f"{words} {name}".lstrip(), child)


def select_with_option(flag):
    """Return the words of the commands that have an option."""
    commands = list_commands().items()
    return {words for words, each in commands if any(flag in option.opts for option in each.command.params)}
