"""Suggests commands and options by their meaning, where their spelling would mislead."""

import difflib
from typing import Any, override

import click

# The words of other programs, and ours for the same thing.
_COMMANDS = {
    "start": "up",
    "run": "up",
    "serve": "up",
    "stop": "drain",
    "restart": "drain",
    "install": "server setup",
    "uninstall": "server remove",
    "update": "server upgrade",
    "version": "--version",
}
_OPTIONS = dict.fromkeys(("--port", "--host", "--bind", "--listen", "--address"), "--http")


class SuggestingGroup(click.Group):
    """The root group. It also corrects the suggestions for the options of all its commands."""

    @override
    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        name = args[0]
        is_unknown = name not in self.commands and not ctx.resilient_parsing
        if is_unknown and (meant := self._find_meant(name)):
            ctx.fail(f"No such command {name!r}. Did you mean {' or '.join(map(repr, meant))}?")
        return super().resolve_command(ctx, args)

    def _find_meant(self, name: str) -> list[str]:
        """Find our word for a command, the groups that have it, or a similar name."""
        if name in _COMMANDS:
            return [_COMMANDS[name]]
        in_groups = [
            f"{group.name} {name}"
            for group in self.commands.values()
            if isinstance(group, click.Group) and name in group.commands
        ]
        visible = [other for other, command in self.commands.items() if not command.hidden]
        return in_groups or difflib.get_close_matches(name, visible)

    @override
    def invoke(self, ctx: click.Context) -> Any:
        try:
            return super().invoke(ctx)
        except click.NoSuchOption as error:
            if error.ctx is None or not error.option_name.startswith("--"):
                raise
            raise _describe_unknown_option(error.option_name, error.ctx) from None


def _describe_unknown_option(name: str, context: click.Context) -> click.UsageError:
    visible = [
        spelling
        for option in context.command.get_params(context)
        if isinstance(option, click.Option) and not option.hidden
        for spelling in (*option.opts, *option.secondary_opts)
    ]
    meant = difflib.get_close_matches(name, visible, n=1)
    if _OPTIONS.get(name) in visible:
        meant = [_OPTIONS[name]]
    hint = f" Did you mean {meant[0]!r}?" if meant else ""
    if name in _OPTIONS and context.command.name == "up":
        hint = " Set the address as http in nodes.yaml, which zmqchat init creates."
    return click.UsageError(f"No such option {name!r}.{hint}", context)
