"""`zmqchat token`: manages the access tokens of bots and reports."""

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
    """Manage tokens for bots and reports."""


@token_commands.command("create")
@with_config
@_name_argument
@click.option("--display-name", metavar="TEXT", help="Name shown to others, by default NAME.")
@click.option("--reports", is_flag=True, help="Create a token that only reads statistics.")
def token_create(cfg: config.Config, name: str, display_name: str | None, reports: bool) -> None:
    """Print a new token for the bot or report NAME.

    Revokes the old token, and creates the bot if needed.
    """
    if cfg.auth.mode == "open":
        raise ConfigError("auth.mode: tokens are not available in open mode")
    if name == cfg.support.account:
        raise click.BadParameter(f"{name!r} is the desk's own account", param_hint="NAME")
    if reports and display_name is not None:
        raise click.UsageError("--display-name is for bots; a report token is not shown to anyone")

    from zmqchat.protocol.tokens import Purpose, Tokens, UserToken
    from zmqchat.store.accounts import bots, report_tokens

    with open_database(cfg, may_create=True) as transactions:
        tokens = Tokens(get_cluster_secret(transactions), cfg.cluster)
        now_s = transactions.now_ms() // 1000
        expiry_s = now_s + LIFETIME_S
        if reports:
            token_id = report_tokens.renew(transactions, name)
            claims = UserToken(name, "", "", now_s, expiry_s, jti=token_id)
        else:
            bot = bots.renew(transactions, name, display_name)
            claims = UserToken(
                bot.name, bot.role, bot.display_name, now_s, expiry_s, bot.password_version
            )
    click.echo(tokens.make(Purpose.REPORT if reports else Purpose.BEARER, claims))
    scope = "the statistics of all teams" if reports else "every conversation"
    click.echo(f"This token is shown only once. It gives access to {scope}.", err=True)


@token_commands.command("revoke")
@with_config
@_name_argument
def token_revoke(cfg: config.Config, name: str) -> None:
    """Revoke the token NAME, and close a bot's sessions."""
    from zmqchat.store.accounts import accounts, bots, report_tokens

    with open_database(cfg) as transactions:
        is_report = name in report_tokens.list_names(transactions)
        if is_report:
            report_tokens.revoke(transactions, name)
        # An earlier release may have given a report token's name to a bot.
        with transactions.database.connection_context():
            account = accounts.find(transactions.database, name)
        if not is_report or (account is not None and account.role is Role.BOT):
            bots.revoke(transactions, name)
    click.echo(f"revoked the token for {name}")


@token_commands.command("list")
@with_config
@click.option("--json", "json", is_flag=True, help="Write JSON.")
@click.option("--reports", is_flag=True, help="List the report tokens instead.")
def token_list(cfg: config.Config, json: bool, reports: bool) -> None:
    """List the bots, or the report tokens."""
    if reports:
        _list_report_tokens(cfg, json=json)
        return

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


def _list_report_tokens(cfg: config.Config, *, json: bool) -> None:
    from zmqchat.store.accounts import report_tokens

    with open_database(cfg) as transactions:
        names = report_tokens.list_names(transactions)
    if json:
        common.write_json([{"name": name} for name in names])
    else:
        common.print_table(("name",), [(name,) for name in names])
