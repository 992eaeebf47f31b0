"""`zmqchat token`: manages the access tokens of programs."""

from typing import TYPE_CHECKING

import click
import msgspec

from zmqchat import config
from zmqchat.cli import common
from zmqchat.cli.common import open_database, parse_account_name, with_config
from zmqchat.cli.diagnosis.nodes import get_cluster_secret
from zmqchat.cli.terminal import echo
from zmqchat.errors import ConfigError
from zmqchat.protocol.client_events import Role, iso_time
from zmqchat.protocol.scopes import MAX_TOKEN_DAYS, PERSONAL_TOKEN_DAYS, Scope

if TYPE_CHECKING:
    from zmqchat.store.accounts.api_tokens import NewApiToken
    from zmqchat.store.accounts.scoped_tokens import ApiToken
    from zmqchat.store.db.transactions import Transactions

_name_argument = click.argument("name", callback=parse_account_name)


@click.group("token")
def token_commands() -> None:
    """Manage tokens for bots, reports and other programs."""


@token_commands.command("create")
@with_config
@_name_argument
@click.option("--display-name", metavar="TEXT", help="Name shown to others, by default NAME.")
@click.option("--reports", is_flag=True, help="Create a token that only reads statistics.")
@click.option(
    "--scope",
    "scopes",
    multiple=True,
    type=click.Choice([scope.value for scope in Scope]),
    help="Allow only the operations of this scope. Repeatable.",
)
@click.option("--user", metavar="NAME", help="With --scope: act as this team member, not as a bot.")
@click.option(
    "--days",
    type=click.IntRange(1, MAX_TOKEN_DAYS),
    help=f"With --scope: days until expiry; default {PERSONAL_TOKEN_DAYS} with --user, else never.",
)
def token_create(
    cfg: config.Config,
    name: str,
    *,
    display_name: str | None,
    reports: bool,
    scopes: tuple[str, ...],
    user: str | None,
    days: int | None,
) -> None:
    """Print a new token for the program NAME.

    Creates the bot NAME if needed. With --scope, its earlier tokens stay valid; without, they are
    revoked.
    """
    if cfg.auth.mode == "open":
        raise ConfigError("auth.mode: tokens are not available in open mode")
    if name == cfg.support.account:
        raise click.BadParameter(f"{name!r} is the desk's own account", param_hint="NAME")
    if reports and display_name is not None:
        raise click.UsageError("--display-name is for bots; a report token is not shown to anyone")
    if reports and scopes:
        raise click.UsageError("use either --reports or --scope")
    if scopes:
        from zmqchat.store.accounts.api_tokens import NewApiToken

        _add_scoped(cfg, NewApiToken(name, tuple(map(Scope, scopes)), user, days, display_name))
    elif user is not None or days is not None:
        raise click.UsageError("--user and --days require --scope")
    else:
        _replace(cfg, name, display_name, reports=reports)


def _add_scoped(cfg: config.Config, new: NewApiToken) -> None:
    from zmqchat.protocol.tokens import Purpose, Tokens
    from zmqchat.store.accounts import api_tokens

    with open_database(cfg, may_create=True) as transactions:
        tokens = Tokens(get_cluster_secret(transactions), cfg.cluster)
        token = api_tokens.create(transactions, new)
        others = [one for one in _read_all(transactions) if one.user == token.user and one != token]
        now_ms = transactions.now_ms()
    echo(tokens.make(Purpose.SCOPED, api_tokens.make_claims(token)))
    echo(f"This token is shown only once: {_describe(token)}", err=True)
    if Scope.ADMIN in new.scopes:
        echo("With the scope admin, it can obtain access to everything.", err=True)
    for other in others:
        if other.expires_at is None or other.expires_at > now_ms:
            echo(f"Still valid: {_describe(other)}", err=True)


def _replace(cfg: config.Config, name: str, display_name: str | None, *, reports: bool) -> None:
    from zmqchat.protocol.tokens import PROGRAM_LIFETIME_S, Purpose, Tokens, UserToken
    from zmqchat.store.accounts import bots, report_tokens

    with open_database(cfg, may_create=True) as transactions:
        tokens = Tokens(get_cluster_secret(transactions), cfg.cluster)
        now_s = transactions.now_ms() // 1000
        expiry_s = now_s + PROGRAM_LIFETIME_S
        ended = []
        if reports:
            token_id = report_tokens.renew(transactions, name)
            claims = UserToken(name, "", "", now_s, expiry_s, jti=token_id)
        else:
            ended = [one for one in _read_all(transactions) if one.user == name and one.scopes]
            bot = bots.renew(transactions, name, display_name)
            claims = UserToken(
                bot.name, bot.role, bot.display_name, now_s, expiry_s, bot.password_version
            )
    echo(tokens.make(Purpose.REPORT if reports else Purpose.BEARER, claims))
    access = "the statistics of all teams" if reports else "every conversation"
    echo(f"This token is shown only once. It gives access to {access}.", err=True)
    for token in ended:
        echo(f"Revoked: {_describe(token)}", err=True)


@token_commands.command("revoke")
@with_config
@_name_argument
@click.option("--id", "token_id", metavar="ID", help="Revoke only this one; see list --all.")
def token_revoke(cfg: config.Config, name: str, token_id: str | None) -> None:
    """Revoke all tokens whose name or account is NAME.

    A bot is disabled, and its sessions are closed.
    """
    from zmqchat.store.accounts import api_tokens

    with open_database(cfg) as transactions:
        tokens = [one for one in _read_all(transactions) if name in (one.name, one.user)]
        if token_id is None:
            _revoke_all(transactions, name, tokens)
        elif tokens := [one for one in tokens if one.id == token_id]:
            api_tokens.revoke(transactions, tokens[0])
        else:
            raise click.BadParameter(f"{name!r} has no token with this id", param_hint="--id")
    echo(f"revoked the token for {name}")
    if len(tokens) > 1:
        for token in tokens:
            echo(f"Revoked: {_describe(token)}", err=True)


def _revoke_all(transactions: Transactions, name: str, tokens: list[ApiToken]) -> None:
    from zmqchat.store.accounts import accounts, api_tokens, bots

    for token in tokens:
        if token.scopes is not None:
            api_tokens.revoke(transactions, token)
    with transactions.database.connection_context():
        account = accounts.find(transactions.database, name)
    if not tokens or (account is not None and account.role is Role.BOT):
        bots.revoke(transactions, name)  # refuses any other name


@token_commands.command("list")
@with_config
@click.option("--json", "json", is_flag=True, help="Write JSON.")
@click.option("--reports", is_flag=True, help="List the report tokens instead.")
@click.option("--all", "list_all", is_flag=True, help="List every token, with its id and scopes.")
def token_list(cfg: config.Config, json: bool, reports: bool, list_all: bool) -> None:
    """List the bots, the report tokens, or all tokens."""
    if list_all:
        _list_all(cfg, json=json)
        return
    if reports:
        _list_report_tokens(cfg, json=json)
        return

    from zmqchat.protocol.names import FIRST_ANSWERS_BOT
    from zmqchat.store.accounts import accounts

    with open_database(cfg) as transactions:
        staff = accounts.list_users(transactions)
    bots = [user for user in staff if user.role is Role.BOT and user.name != FIRST_ANSWERS_BOT]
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


def _list_all(cfg: config.Config, *, json: bool) -> None:
    with open_database(cfg) as transactions:
        tokens = _read_all(transactions)
    if json:
        common.write_json(msgspec.to_builtins(tokens))
        return
    rows = [
        (one.name, one.user, _scopes(one), _date(one.expires_at), _date(one.used_at), one.id)
        for one in tokens
    ]
    common.print_table(("name", "account", "scopes", "expires", "last used", "id"), rows)


def _read_all(transactions: Transactions) -> list[ApiToken]:
    from zmqchat.store.accounts import api_tokens

    with transactions.database.connection_context():
        return api_tokens.list_all(transactions.database)


def _describe(token: ApiToken) -> str:
    owner = f" of {token.user}" if token.personal else ""
    expiry = f", until {_date(token.expires_at)}" if token.expires_at else ""
    return f"{token.name}{owner} ({_scopes(token)}){expiry}, id {token.id}"


def _scopes(token: ApiToken) -> str:
    return "all of a bot's rights" if token.scopes is None else ", ".join(token.scopes)


def _date(at_ms: int | None) -> str:
    return "" if at_ms is None else iso_time(at_ms).partition("T")[0]
