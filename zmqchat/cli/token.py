"""`zmqchat token`: manages bot access tokens."""

from __future__ import annotations

import click

from zmqchat import config
from zmqchat.cli import common
from zmqchat.cli.common import open_database, parse_account_name, with_config
from zmqchat.cli.diagnosis.nodes import get_cluster_secret
from zmqchat.errors import ConfigError
from zmqchat.protocol.client_events import Role

LIFETIME_S = 100 * 365 * 24 * 3600  # 100 years: in effect, valid until revoked

_name_argument = click.argument("name", callback=parse_account_name)


@click.group("token")
def token_commands() -> None:
    """Manage bot access tokens."""


@token_commands.command("create")
@with_config
@_name_argument
@click.option("--display-name", metavar="TEXT", help="Name shown to others, by default NAME.")
def token_create(cfg: config.Config, name: str, display_name: str | None) -> None:
    """Print a new token for the bot NAME.

    Revokes the old token, and creates the bot if needed.
    """
    if cfg.auth.mode == "open":
        raise ConfigError("auth.mode: tokens are not available in open mode")
    if name == cfg.support.account:
        raise click.BadParameter(f"{name!r} is the desk's own account", param_hint="NAME")

    from zmqchat.protocol.tokens import Purpose, Tokens, UserToken
    from zmqchat.store.accounts import bots

    with open_database(cfg, may_create=True) as transactions:
        tokens = Tokens(get_cluster_secret(transactions), cfg.cluster)
        bot = bots.renew(transactions, name, display_name)
        now_s = transactions.now_ms() // 1000
    claims = UserToken(
        bot.name, bot.role, bot.display_name, now_s, now_s + LIFETIME_S, bot.password_version
    )
    click.echo(tokens.make(Purpose.BEARER, claims))
    click.echo("This token is shown only once. It gives access to every conversation.", err=True)


@token_commands.command("revoke")
@with_config
@_name_argument
def token_revoke(cfg: config.Config, name: str) -> None:
    """Revoke the token of the bot NAME and close its sessions."""
    from zmqchat.store.accounts import bots

    with open_database(cfg) as transactions:
        bots.revoke(transactions, name)
    click.echo(f"revoked the token for {name}")


@token_commands.command("list")
@with_config
@click.option("--json", "json", is_flag=True, help="Write JSON.")
def token_list(cfg: config.Config, json: bool) -> None:
    """List the bots."""
    from zmqchat.store.accounts import accounts

    with open_database(cfg) as transactions:
        bots = [user for user in accounts.list_users(transactions) if user.role is Role.BOT]
    if json:
        common.write_json([bot.to_record() for bot in bots])
    else:
        rows = [
            (user.name, user.display_name, "disabled" if user.disabled else "") for user in bots
        ]
        common.print_table(("name", "display name", "state"), rows)
